namespace Etcd.Foundation.Files;

/// <summary>A file is not valid text. The message has the line and what to do, but not the file's name.</summary>
public sealed class TextEncodingException(string message) : FormatException(message);
