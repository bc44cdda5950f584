namespace Etcd.Cli.Text;

public static class Plural
{
    /// <summary><c>1 key</c>, <c>2 keys</c>.</summary>
    public static string Of(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";
}
