using System.Runtime.Versioning;

[assembly: UnsupportedOSPlatform("windows")] // File modes, signals and the real programs.
