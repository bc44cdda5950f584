using Etcd.TestKit;

// Stores read AWS's variables, and those belong to the process.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]

namespace Etcd.Archive.Stores.Tests;

internal static class AwsEnvironment
{
    /// <summary>Replaces all AWS variables of this process. A null value removes one.</summary>
    public static void Use(string endpoint, params (string Name, string? Value)[] changes)
    {
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            // An earlier store may still be looking for credentials. These two keep it on loopback.
            if (name.StartsWith("AWS_", StringComparison.Ordinal) && name is not ("AWS_EC2_METADATA_DISABLED" or "AWS_ENDPOINT_URL"))
                Environment.SetEnvironmentVariable(name, null);
        }
        foreach ((string name, string value) in RealS3.EnvironmentFor(endpoint))
            Environment.SetEnvironmentVariable(name, value);
        Environment.SetEnvironmentVariable("AWS_ENDPOINT_URL_S3", null);
        foreach ((string name, string? value) in changes)
            Environment.SetEnvironmentVariable(name, value);
    }
}
