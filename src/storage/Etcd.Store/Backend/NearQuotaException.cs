namespace Etcd.Store.Backend;

/// <summary>A job has given up, because it would let the database reach its quota and stop the writes of the whole cluster.</summary>
public sealed class NearQuotaException(string message) : IOException(message);
