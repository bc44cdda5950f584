#!/usr/bin/env bash
# windows-runtime.sh FOLDER: lays out Microsoft's .NET for Windows from its NuGet packs. Wine then runs the ordinary build with it.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cat >"$work/packs.csproj" <<'END'
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
    <RuntimeIdentifier>win-x64</RuntimeIdentifier>
    <SelfContained>true</SelfContained>
    <NuGetAudit>false</NuGetAudit>
  </PropertyGroup>
</Project>
END
dotnet restore "$work" --packages "$work/packs" -v quiet
for framework in Microsoft.NETCore.App Microsoft.AspNetCore.App; do
  pack=$(echo "$work/packs/$(tr '[:upper:]' '[:lower:]' <<<"$framework").runtime.win-x64"/*)
  version=${pack##*/}
  mkdir -p "$work/root/shared/$framework/$version"
  find "$pack/runtimes/win-x64" -type f -exec cp {} "$work/root/shared/$framework/$version" \;
done
mkdir -p "$work/root/host/fxr/$version" "$(dirname "$1")"
mv "$work/root/shared/Microsoft.NETCore.App/$version/hostfxr.dll" "$work/root/host/fxr/$version"
cp "$work"/packs/microsoft.netcore.app.host.win-x64/*/runtimes/win-x64/native/apphost.exe "$work/root"
mv "$work/root" "$1"
