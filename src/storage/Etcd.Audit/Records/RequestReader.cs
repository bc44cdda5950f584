using System.Globalization;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Wire;

namespace Etcd.Audit.Records;

/// <summary>Copies into a <see cref="Subject"/> what may be recorded of an encoded request.</summary>
public static class RequestReader
{
    // No transaction that is applied is deeper (RequestCost.MaxTxnDepth), and a rejected one must not overflow the stack.
    private const int MaxDepth = 512;

    /// <param name="request">Anything: of a malformed one, what precedes the fault is kept.</param>
    /// <param name="branches">Of a transaction that ran, as in <c>ApplyResult.Branches</c>; else null.</param>
    public static void Read(Verb verb, ReadOnlySpan<byte> request, IReadOnlyList<bool>? branches, Subject subject)
    {
        try
        {
            if (verb.Operation != RequestOpKind.None)
                new Operations(subject, branches).Read(verb.Operation, request, isSkipped: false, depth: 0);
            foreach (RequestField field in verb.Fields)
                Read(field, request, subject);
        }
        catch (WireFormatException)
        {
            // The result of the call says so.
        }
    }

    /// <summary>False for an AlarmRequest that only lists the alarms.</summary>
    public static bool ChangesAlarm(ReadOnlySpan<byte> request)
    {
        try
        {
            Verbs.AlarmChange.Fields[0].Find(request, out ulong action);
            return action != 0;
        }
        catch (WireFormatException)
        {
            return true;
        }
    }

    /// <summary>In hex, as etcdctl prints it.</summary>
    public static void AddId(Detail detail, ulong id, Subject subject)
    {
        Span<byte> text = stackalloc byte[16];
        id.TryFormat(text, out int length, detail == Detail.Lease ? "x16" : "x", CultureInfo.InvariantCulture);
        subject.Add(detail, text[..length]);
    }

    private static void Read(RequestField field, ReadOnlySpan<byte> request, Subject subject)
    {
        ReadOnlySpan<byte> bytes = field.Find(request, out ulong number);
        switch (field.Kind)
        {
            case FieldKind.Text:
                subject.Add(field.Detail, bytes);
                break;
            case FieldKind.Urls:
                subject.Add(field.Detail, UrlsOf(request, field.Number));
                break;
            case FieldKind.Id when number != 0:
                AddId(field.Detail, number, subject);
                break;
            case FieldKind.Choice when number < (ulong)field.Names.Length:
                subject.Add(field.Detail, field.Names[number]);
                break;
            case FieldKind.Number or FieldKind.Choice:
                subject.Add(field.Detail, ((long)number).ToString(CultureInfo.InvariantCulture));
                break;
            case FieldKind.Key or FieldKind.Range:
                subject.Add(field.Use, bytes, field.Kind == FieldKind.Range ? field.Find(request, out _, offset: 1) : default);
                break;
        }
    }

    private static string UrlsOf(ReadOnlySpan<byte> request, int number)
    {
        var urls = new StringBuilder();
        var reader = new WireReader(request);
        while (urls.Length <= Subject.MaxKeyBytes && reader.TryReadTag(out int field, out WireType type))
        {
            if (field == number)
                urls.Append(urls.Length > 0 ? "," : "").Append(Secrets.HideLogins(Encoding.UTF8.GetString(reader.ReadBytes(type))));
            else
                reader.Skip(type);
        }
        return urls.ToString();
    }

    private struct Operations(Subject subject, IReadOnlyList<bool>? branches)
    {
        private int _nextBranch;

        public void Read(RequestOpKind kind, ReadOnlySpan<byte> request, bool isSkipped, int depth)
        {
            switch (kind)
            {
                case RequestOpKind.Range:
                    var range = RangeRequestFields.Parse(request);
                    subject.Add(KeyUse.Get, range.Key, range.RangeEnd, isSkipped);
                    break;
                case RequestOpKind.Put:
                    var put = PutRequestFields.Parse(request);
                    subject.Add(KeyUse.Put, put.Key, default, isSkipped);
                    if (put.PreviousKeyValue)
                        subject.Add(KeyUse.Get, put.Key, default, isSkipped);
                    if (depth == 0 && put.Lease != 0)
                        AddId(Detail.Lease, (ulong)put.Lease, subject);
                    break;
                case RequestOpKind.DeleteRange:
                    var delete = DeleteRangeRequestFields.Parse(request);
                    subject.Add(KeyUse.Delete, delete.Key, delete.RangeEnd, isSkipped);
                    if (delete.PreviousKeyValues)
                        subject.Add(KeyUse.Get, delete.Key, delete.RangeEnd, isSkipped);
                    break;
                case RequestOpKind.Txn when depth <= MaxDepth:
                    ReadTxn(TxnRequestFields.Parse(request), isSkipped, depth + 1);
                    break;
            }
        }

        private void ReadTxn(TxnRequestFields txn, bool isSkipped, int depth)
        {
            bool? succeeded = !isSkipped && _nextBranch < branches?.Count ? branches[_nextBranch++] : null;
            foreach (ReadOnlySpan<byte> element in txn.Compares)
            {
                var compare = CompareFields.Parse(element);
                subject.Add(KeyUse.Compare, compare.Key, compare.RangeEnd, isSkipped);
            }
            ReadBranch(txn.Success, isSkipped || succeeded == false, depth);
            ReadBranch(txn.Failure, isSkipped || succeeded == true, depth);
        }

        private void ReadBranch(RepeatedField operations, bool isSkipped, int depth)
        {
            foreach (ReadOnlySpan<byte> element in operations)
            {
                var operation = RequestOpFields.Parse(element);
                Read(operation.Kind, operation.Request, isSkipped, depth);
            }
        }
    }
}
