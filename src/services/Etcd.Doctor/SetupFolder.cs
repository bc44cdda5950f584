namespace Etcd.Doctor;

/// <summary>Recognizes the folder of <c>etcd init --dir</c>, whose member runs without the packaged service.</summary>
/// <remarks>A member that is down cannot say how it is started. The sign is the caller's certificate: <c>--dir DIR</c> puts it into
/// DIR/client, beside DIR/etcd.yaml. Other members may still be packaged.</remarks>
public static class SetupFolder
{
    private const string PackagedSettings = "/etc/etcd/etcd.yaml";

    /// <param name="certificate">The path of the caller's certificate; empty for none.</param>
    public static bool Holds(string certificate) => certificate.Length > 0
        && Path.GetFullPath(Path.Combine(certificate, "..", "..", "etcd.yaml")) is not PackagedSettings and var settings
        && File.Exists(settings);
}
