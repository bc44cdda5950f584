namespace Etcd.Doctor.Checks;

/// <summary>Sizes as findings write them.</summary>
internal static class ByteText
{
    public static string Of(double bytes) => bytes >= 1L << 30 ? $"{bytes / (1L << 30):0.0} GiB" : $"{bytes / (1L << 20):0} MiB";
}
