using System.Globalization;
using System.Text;
using Etcd.Audit.Records;
using Etcd.Cryptography;
using Etcd.Encryption;
using Etcd.Protocol.Errors;

namespace Etcd.Audit.Format;

/// <summary>Formats lines and chains them (docs/formats/audit.md). Allocates nothing for an event, unless it seals names.
/// Not thread-safe.</summary>
internal sealed class LineWriter(ChainOwner owner, SigningKey key)
{
    /// <summary>Of the lists in one line; the rest follows in further parts. Container runtimes split lines at 16 KB.</summary>
    private const int ListBytes = 12 << 10;

    private static readonly byte[][] s_uses = Names<KeyUse>(), s_stages = Names<Stage>(), s_causes = Names<GapCause>();
    private static readonly byte[][] s_details = [.. Names<Detail>().Select(static name => (byte[])[(byte)'"', .. name, .. "\":"u8])];
    private static readonly byte[][] s_results =
        [.. Enum.GetValues<StatusCode>().Select(static code => Encoding.ASCII.GetBytes(code == StatusCode.Ok ? "OK" : code.ToString()))];

    private readonly LineBuffer _json = new();
    private readonly byte[] _member = Encoding.UTF8.GetBytes(owner.Member[..Math.Min(owner.Member.Length, Subject.MaxKeyBytes / 4)]);
    private int _lineStart, _namesStart, _listStart, _part;
    private (DataKey Key, Cipher.Batch Cipher)? _sealing;

    /// <inheritdoc cref="Writing.AuditedMember.FindNameKey"/>
    public Func<DataKey?> FindNameKey { get; init; } = static () => null;

    /// <summary>After the last line that was formatted. Set back if the lines could not be written.</summary>
    public ChainPosition Position { get; set; }

    public ReadOnlySpan<byte> Written => _json.Written;

    public void Clear() => _json.Clear();

    public void Write(in AuditEvent happened, ReadOnlySpan<byte> subject)
    {
        _part = 0;
        DataKey? nameKey = FindNameKey();
        if (nameKey != _sealing?.Key)
            _sealing = nameKey is null ? null : (nameKey, SealedNames.BeginBatch(nameKey));
        BeginPart(happened, subject);
        WriteList(happened, subject, ",\"keys\":["u8, isOfDeleted: false);
        if (happened.Deleted > 0)
            WriteList(happened, subject, ",\"deletedKeys\":["u8, isOfDeleted: true);
        foreach (SubjectItem item in new SubjectItems(happened.Deleted > 0 ? subject : default))
        {
            if (item.Use != KeyUse.DeletedBetween)
                continue;
            _json.Text(",\"deletedBetween\":["u8, item.Key);
            _json.Text(","u8, item.RangeEnd);
            _json.Raw("]"u8);
        }
        EndPart();
        if (happened.Index != 0)
            Position = Position with { Index = happened.Index };
    }

    public void Write(Checkpoint checkpoint, DateTimeOffset time)
    {
        if (checkpoint.IsTorn)
            _json.Raw("\n"u8); // What precedes it may be half a line.
        BeginLine(time.UtcTicks, checkpoint.Verb);
        _json.Number(",\"version\":"u8, Checkpoint.Version);
        _json.Text(",\"chain\":"u8, owner.Chain);
        _json.Text(",\"clusterId\":"u8, owner.ClusterId.ToString("x", CultureInfo.InvariantCulture));
        _json.Text(",\"memberId\":"u8, owner.MemberId.ToString("x", CultureInfo.InvariantCulture));
        if (checkpoint.Members.Count > 0)
            _json.Text(",\"members\":"u8, string.Join(',', checkpoint.Members.Select(static id => $"{id:x}")));
        _json.Raw(checkpoint.IsUnclean ? ",\"unclean\":true"u8 : default);
        _json.Raw(checkpoint.IsStopping ? ",\"stopping\":true"u8 : default);
        _json.Raw(checkpoint.IsTorn ? ",\"torn\":true"u8 : default);
        _json.Raw(checkpoint.IsAppended ? ",\"appended\":true"u8 : default);
        if (checkpoint.Skipped is { } gap)
        {
            _json.Text(",\"cause\":"u8, s_causes[(int)gap.Cause]);
            Optional(",\"firstIndex\":"u8, (long)gap.FirstIndex);
            Optional(",\"lastIndex\":"u8, (long)gap.LastIndex);
        }
        Optional(",\"lost\":"u8, checkpoint.Loss.Count);
        Optional(",\"lostAtMost\":"u8, checkpoint.Loss.AtMost);
        _json.Number(",\"index\":"u8, (long)Position.Index);
        _json.Text(",\"publicKey\":"u8, key.PublicKey);
        EndLine(isSigned: true);
        // A file begins with a checkpoint, and must be readable without the files before it.
        Position = Position with { KnownKeyId = null };
    }

    private static byte[][] Names<T>()
        where T : struct, Enum =>
        [.. Enum.GetNames<T>().Select(static name => Encoding.ASCII.GetBytes(char.ToLowerInvariant(name[0]) + name[1..]))];

    private void WriteList(in AuditEvent happened, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> opening, bool isOfDeleted)
    {
        bool isOpen = false;
        foreach (SubjectItem item in new SubjectItems(subject))
        {
            if (item.Use is KeyUse.None or KeyUse.DeletedBetween || (item.Use == KeyUse.Deleted) != isOfDeleted)
                continue;
            if (_json.Length - _listStart > ListBytes)
            {
                _json.Raw(isOpen ? "]"u8 : default);
                EndPart();
                BeginPart(happened, subject);
                isOpen = false;
            }
            _json.Raw(isOpen ? ","u8 : opening);
            isOpen = true;
            if (isOfDeleted)
                _json.Text(default, item.Key);
            else
                WriteKey(item);
        }
        _json.Raw(isOpen ? "]"u8 : default);
    }

    private void WriteKey(SubjectItem item)
    {
        _json.Text("{\"op\":"u8, s_uses[(int)item.Use]);
        _json.Text(",\"key\":"u8, item.Key);
        if (!item.RangeEnd.IsEmpty)
            _json.Text(",\"end\":"u8, item.RangeEnd);
        if (item.IsCut)
            _json.Raw(",\"cut\":true"u8);
        _json.Raw(item.IsSkipped ? ",\"skipped\":true}"u8 : "}"u8);
    }

    private void BeginPart(in AuditEvent happened, ReadOnlySpan<byte> subject)
    {
        BeginLine(happened.UtcTicks, happened.Verb.Name);
        if (happened.Stage != Stage.Complete)
            _json.Text(",\"stage\":"u8, s_stages[(int)happened.Stage]);
        if (++_part > 1)
            _json.Number(",\"part\":"u8, _part);
        Protocol.Requests.Requester who = happened.Requester;
        _json.Text(",\"user\":"u8, _sealing is null ? who.User : null);
        _json.Text(",\"auth\":"u8, who.Proof);
        _json.Text(",\"certificate\":"u8, _sealing is null ? who.CertificateName : null);
        _json.Text(",\"serial\":"u8, who.CertificateSerial);
        _json.Text(",\"address\":"u8, who.Address);
        _json.Text(",\"via\":"u8, who.Via);
        if (happened.Result is { } result)
            _json.Text(",\"result\":"u8, s_results[(int)result]);
        _json.Text(",\"error\":"u8, happened.Error);
        if (happened.Succeeded is { } succeeded)
            _json.Raw(succeeded ? ",\"succeeded\":true"u8 : ",\"succeeded\":false"u8);
        Optional(",\"revision\":"u8, happened.Revision);
        Optional(",\"index\":"u8, (long)happened.Index);
        Optional(",\"deleted\":"u8, happened.Deleted);
        Optional(",\"omitted\":"u8, happened.Omitted);
        _namesStart = _json.Length;
        _json.Text(",\"user\":"u8, _sealing is null ? null : who.User);
        _json.Text(",\"certificate\":"u8, _sealing is null ? null : who.CertificateName);
        WriteDetails(subject);
        _listStart = _json.Length;
    }

    private void EndPart()
    {
        if (_sealing is var (nameKey, cipher) && _json.Length > _namesStart)
        {
            byte[] record = SealedNames.Encrypt(cipher, _json.Written[_namesStart..], Position.Sequence + 1);
            _json.CutTo(_namesStart);
            if (Position.KnownKeyId != nameKey.Id)
            {
                _json.Number(",\"sealing\":"u8, SealedNames.Version);
                _json.Base64Text(",\"envelope\":"u8, nameKey.Header.Span);
                Position = Position with { KnownKeyId = nameKey.Id };
            }
            _json.Base64Text(",\"sealed\":"u8, record);
        }
        EndLine();
    }

    private void WriteDetails(ReadOnlySpan<byte> subject)
    {
        bool isOpen = false;
        foreach (SubjectItem item in new SubjectItems(subject))
        {
            if (item.Use != KeyUse.None)
                continue;
            _json.Raw(isOpen ? ","u8 : ",\"object\":{"u8);
            _json.Text(s_details[(int)item.Detail], item.Key);
            isOpen = true;
        }
        if (isOpen)
            _json.Raw("}"u8);
    }

    private void Optional(ReadOnlySpan<byte> name, long value)
    {
        if (value != 0)
            _json.Number(name, value);
    }

    private void BeginLine(long utcTicks, string verb)
    {
        _lineStart = _json.Length;
        _json.Number(AuditLine.Opening, Position.Sequence + 1);
        _json.Time(",\"time\":"u8, utcTicks);
        _json.Text(",\"member\":"u8, _member);
        _json.Text(",\"verb\":"u8, verb);
    }

    private void EndLine(bool isSigned = false)
    {
        Span<byte> hash = stackalloc byte[LineHash.Bytes];
        Position.Hash.CopyTo(hash);
        _json.Hex(",\"prev\":"u8, hash);
        if (isSigned)
            _json.Hex(AuditLine.SignatureName, key.Sign(_json.Written[_lineStart..]));
        _json.Raw("}\n"u8);
        ShortSha256.Hash(_json.Written[_lineStart..^1], hash);
        Position = Position with { Sequence = Position.Sequence + 1, Hash = LineHash.Read(hash) };
    }
}
