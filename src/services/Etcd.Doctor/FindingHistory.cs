namespace Etcd.Doctor;

/// <summary>Remembers when each finding was first seen, for those that do not know themselves when they began.</summary>
public sealed class FindingHistory
{
    private Dictionary<(string Check, string Member, bool MayPass), DateTimeOffset> _firstSeen = [];

    /// <summary>The same diagnosis, with a time at every finding. What is not in it is forgotten.</summary>
    public Diagnosis Date(Diagnosis diagnosis, DateTimeOffset now)
    {
        var seen = new Dictionary<(string, string, bool), DateTimeOffset>();
        foreach (Finding finding in diagnosis.Findings)
            seen[(finding.Check, finding.Member, finding.MayPass)] = _firstSeen.GetValueOrDefault((finding.Check, finding.Member, finding.MayPass), now);
        _firstSeen = seen;
        return diagnosis with { Findings = [.. diagnosis.Findings.Select(finding => finding with { Since = finding.Since ?? seen[(finding.Check, finding.Member, finding.MayPass)] })] };
    }
}
