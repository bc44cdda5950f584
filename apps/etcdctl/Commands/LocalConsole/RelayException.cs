namespace Etcdctl.Commands.LocalConsole;

/// <summary>No member serves a request. The message is for the user, in the terminal or on the page.</summary>
internal sealed class RelayException(string message) : Exception(message);
