using System.Text;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Files;
using Etcd.Pki.Keys;

namespace Etcd.Pki.Managed;

/// <summary>Private keys are made where they are used, and once.</summary>
internal static class KeyFiles
{
    /// <summary>A new key is written as PKCS#8, the only form that Java reads.</summary>
    /// <exception cref="PkiException">The file is damaged, or cannot be written.</exception>
    public static PrivateKey ReadOrCreate(string file)
    {
        if (!File.Exists(file))
            Create(file, isReplaced: false);
        string text = InputFile.ReadText(file);
        try
        {
            return PrivateKeyReader.Read(text);
        }
        catch (PkiException error)
        {
            throw new PkiException($"{file} is not a usable key: {error.Message}", $"remove it, and a new one is made: rm {file}");
        }
    }

    /// <exception cref="PkiException">The file cannot be written.</exception>
    public static void Create(string file, bool isReplaced)
    {
        ClusterSetup.CreateFolder(Path.GetDirectoryName(Path.GetFullPath(file))!);
        using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
        AtomicFile.WriteNew(file, Encoding.ASCII.GetBytes(key.ToPkcs8Pem()), AtomicFile.KeyMode, isReplaced);
    }
}
