using System.IO.Pipelines;

namespace Etcd.Tls.OpenSsl;

/// <summary>The plaintext side of a connection.</summary>
internal sealed class TlsDuplexPipe(SslSession session, IDuplexPipe transport, PipeOptions inputOptions) : IDuplexPipe
{
    private readonly DecryptingReader _input = new(session, transport.Input, inputOptions);
    private readonly EncryptingWriter _output = new(session, transport.Output);

    public PipeReader Input => _input;

    public PipeWriter Output => _output;

    /// <summary>Frees buffers, after the last reader and writer have left.</summary>
    public void Release()
    {
        _input.Release();
        _output.Release();
    }
}
