namespace Etcd.Foundation.Files;

/// <summary>On Windows, another program keeps a file from being opened, replaced or deleted. The call has changed nothing.</summary>
public sealed class FileInUseException(IOException cause) : IOException(cause.Message, cause);
