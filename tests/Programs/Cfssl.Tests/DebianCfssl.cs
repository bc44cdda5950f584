using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>The original programs, as Debian packages them.</summary>
internal static class DebianCfssl
{
    public static string Path => RealTool.Require("cfssl", "golang-cfssl");

    public static string JsonPath => RealTool.Require("cfssljson", "golang-cfssl");

    public static string CertInfoPath => RealTool.Require("cfssl-certinfo", "golang-cfssl");

    public static ToolResult Run(params string[] arguments) => RealTool.Run(Path, arguments);

    public static ToolResult RunWithInput(string input, params string[] arguments) => RealTool.Run(Path, arguments, input);
}
