namespace Etcd.Cli;

/// <summary>How the flags of a program are written, and in whose words it complains. Scripts depend on both.</summary>
public enum FlagSyntax
{
    /// <summary>pflag's: <c>--name value</c>, <c>--name=value</c>, one-letter flags after one dash, flags and arguments in any order.</summary>
    Pflag,

    /// <summary>That of Go's flag package: <c>-name</c> and <c>--name</c> are equal, and the first argument ends the flags.</summary>
    GoFlag,

    /// <summary>As <see cref="GoFlag"/>, but flags may follow arguments, and an unknown flag after the first argument is an argument itself:
    /// <c>set temperature -5</c>.</summary>
    GoFlagAnywhere,
}
