namespace Etcd.Encryption.Sources;

/// <summary>One item of <c>--encryption-key</c>.</summary>
internal interface IOperatorSource : IKeySource
{
    /// <summary>Checks what can be checked without a network or a token.</summary>
    /// <param name="warn">Is told what is unsafe, and its fix.</param>
    /// <exception cref="KeyException">The source can never work as it is.</exception>
    void Review(IEnumerable<string> dataDirectories, Action<string, string> warn);
}
