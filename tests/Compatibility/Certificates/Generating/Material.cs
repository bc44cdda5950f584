namespace Certificates.Generating;

internal sealed record FileSet(byte[] Cert, byte[] Key, byte[] Ca, byte[] Crl);

/// <summary>The certificates and files of one set-up.</summary>
internal sealed class Material
{
    private readonly Lazy<FileSet> _forUs, _forGo;

    public Material(Plan plan)
    {
        Plan = plan;
        Issuer = Root = plan.Root.SignedBy(plan.Root);
        Trusted.Add(Root);
        foreach (Blueprint authority in new[] { plan.Upper, plan.Middle }.OfType<Blueprint>())
            Sent.Insert(0, Issuer = authority.SignedBy(Issuer.Blueprint));
        Sent.Insert(0, plan.Leaf.SignedBy(Issuer.Blueprint));
        plan.Steps.ForEach(step => step(this));
        _forUs = new(() => Write(isForGo: false));
        _forGo = new(() => Write(isForGo: true));
    }

    public Plan Plan { get; }

    public Issued Root { get; }

    /// <summary>The CA that signed the leaf.</summary>
    public Issued Issuer { get; }

    /// <summary>The CA that signed <see cref="Issuer"/>.</summary>
    public Blueprint AboveIssuer => Plan.Upper ?? Plan.Root;

    /// <summary>The certificates of the certificate file, in their order.</summary>
    public List<Issued> Sent { get; } = [];

    public List<Issued> Trusted { get; } = [];

    public Key Key => Plan.Leaf.Key;

    public FileSet FilesForUs => _forUs.Value;

    /// <summary>They differ from ours only by <see cref="PemFile.IsOnlyForUs"/>.</summary>
    public FileSet FilesForGo => _forGo.Value;

    /// <summary>Names the certificates that a program has sent. Null if the first is not of this set-up.</summary>
    public string? Describe(IEnumerable<byte[]> chain)
    {
        string?[] labels =
            [.. chain.Select(der => Sent.Concat(Trusted).FirstOrDefault(one => one.Bytes.SequenceEqual(der))?.Blueprint.Label)];
        return labels is [] or [null, ..] ? null : string.Join(", ", labels.Select(static label => label ?? "another"));
    }

    private FileSet Write(bool isForGo) => new(
        Plan.CertFile.Write(this, Sent.Select(PemBlock.Of), isForGo), Plan.KeyFile.Write(this, Plan.KeyBlocks(Key), isForGo),
        Plan.CaFile.Write(this, Trusted.Select(PemBlock.Of), isForGo), Plan.Revocation.Write(this, isForGo));
}
