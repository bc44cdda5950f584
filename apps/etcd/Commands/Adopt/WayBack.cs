using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Cli;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Adopt;

/// <summary><c>etcd adopt --undo</c>: the member uses the files of its TLS flags again, if the other members will accept those.</summary>
internal static class WayBack
{
    private static readonly string[] s_settings = [MemberSettings.ManagedDirectory, "other-names"];

    public static void Run(ExistingMember member, CommandRun run)
    {
        (ServerOptions options, ByteWriter output) = (member.Options, run.Terminal.Out);
        if (options.ManagedDir.Length == 0)
        {
            output.WriteLine(options.CaDir.Length == 0
                ? $"By its settings {options.Member.Name} is not adopted. Restart it if you have not done so since."
                : $"{options.Member.Name} is from etcd init or join, and has no earlier files. Go's etcd runs on its present ones, "
                    + $"and does not renew them. Debian's unit reads only /etc/default/etcd: append {member.SettingsPath} to that.");
            member.Report(run, isChanged: false, isManaged: options.CaDir.Length > 0);
            return;
        }
        bool isSealed = KeyProtection.IsSealedFile(options.PeerTls.Settings.KeyFile);
        if (isSealed || options.SealsKeys == true)
        {
            throw new BootException(
                $"{options.Member.Name} seals its keys, which only a managed member can read",
                $"set seal-keys to false in {member.SettingsPath}, restart the member, and repeat this command");
        }
        DateTimeOffset end = new[] { CheckSide(member, options.ClientTls, ""), CheckSide(member, options.PeerTls, "peer-") }.Min();
        output.WriteLine(
            $"{options.Member.Name} goes back to the files of its TLS flags. Nothing renews them, and they end on {end:yyyy-MM-dd}.");
        output.WriteLine("It accepts every certificate of its CA again, also those of removed members and clients.");
        if (!run.Flags.IsOn("yes"))
        {
            output.WriteLine("Nothing was changed. To go back, repeat the command with --yes.");
            member.Report(run, isChanged: false, isManaged: true);
            return;
        }
        string next = member.Remove(options.SealsKeys is null ? s_settings : [.. s_settings, SharedSettings.SealKeys]);
        member.UnlinkClientFile(options.ManagedDir);
        output.WriteLine($"{next}\n{options.ManagedDir} stays, with the CA's key and root's key. "
            + "After the restart, delete that folder, except for any file that the member's TLS flags still name.");
        bool isLeftToOperator = member.IsOnCommandLine(MemberSettings.ManagedDirectory);
        member.Report(run, isChanged: !isLeftToOperator, isManaged: isLeftToOperator, next);
    }

    /// <param name="managed">The files in use.</param>
    /// <returns>When the certificate of the flags ends.</returns>
    private static DateTimeOffset CheckSide(ExistingMember member, TransportSecurity managed, string prefix)
    {
        string Named(string flag) => member.PathOf(member.Options.Given.GetValueOrDefault(prefix + flag, ""));
        string? problem;
        try
        {
            using X509Certificate2 old = ExistingCas.Read(Named("cert-file"))[0], present = ExistingCas.Read(managed.Settings.CertFile)[0];
            using var key = ExistingCas.ReadKey(Named("key-file"));
            X509Certificate2[] trusted = ExistingCas.Read(Named("trusted-ca-file"));
            bool lacksCa = ExistingCas.Read(managed.Settings.TrustedCaFile)
                .Any(ca => CaNames.KindOf(ca) != CaKind.Adopted && !trusted.Any(known => CaReference.IsSameCa(known, ca)));
            problem = !old.IsValidAt(TimeProvider.System.GetUtcNow()) ? "its certificate has expired"
                : !CaReference.ToIssuerOf(old).Fits(CaReference.ToIssuerOf(present)) || lacksCa ? "the CAs have been rotated"
                : !key.Matches(old.PublicKey) || !key.Matches(present.PublicKey) ? "its key is not the one that the other members know"
                : null;
            if (problem is null)
                return old.End();
        }
        catch (PkiException unreadable)
        {
            problem = unreadable.Message;
        }
        (TransportSecurity client, TransportSecurity peer) = (member.Options.ClientTls, member.Options.PeerTls);
        throw new BootException(
            $"the member cannot go back to {Named("cert-file")}: {problem}",
            "give it the managed files, and repeat this command: "
                + $"{SettingsOf(member, client, "")} {SettingsOf(member, peer, "peer-")}");
    }

    private static string SettingsOf(ExistingMember member, TransportSecurity side, string prefix) => string.Join(
        ' ', member.Spell($"{prefix}cert-file", side.Settings.CertFile), member.Spell($"{prefix}key-file", side.Settings.KeyFile),
        member.Spell($"{prefix}trusted-ca-file", side.Settings.TrustedCaFile));
}
