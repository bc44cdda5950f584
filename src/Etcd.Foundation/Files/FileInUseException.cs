namespace Etcd.Foundation.Files;

/// <summary>On Windows, another program keeps a file from being opened, replaced or deleted. The call has changed nothing.</summary>
public sealed class FileInUseException(IOException cause) : IOException(cause.Message, cause)
{
    public const string CloseIt = "close the program that has that file open";

    /// <summary>For a member that has stopped.</summary>
    public const string Fix = CloseIt + ", and start again; nothing is lost";
}
