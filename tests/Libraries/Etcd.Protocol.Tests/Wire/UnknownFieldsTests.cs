using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;

namespace Etcd.Protocol.Tests.Wire;

public sealed class UnknownFieldsTests
{
    [Theory]
    [InlineData("fb070801fc07")] // A group.
    [InlineData("fb070b12010024fc07")] // A group in a group, which has the wrong end.
    [InlineData("f807ffffffffffffffffff7f")] // A number of 70 bits.
    [InlineData("f8878080800100")] // A tag of 36 bits.
    [InlineData("0d00000000")] // The key, as a number.
    public void FieldThatGoIgnores_InAnOperation_IsRemoved(string field) => Assert.Equal(TxnWith(""), Remove(TxnWith(field)));

    [Theory]
    [InlineData("fb07")] // A group without an end.
    [InlineData("fc07")] // An end without a group.
    [InlineData("0000")] // Field 0.
    [InlineData("fe07")] // Wire type 6.
    [InlineData("fa07ffffffffffffffffff01")] // The largest length.
    [InlineData("f807ffffffffffffffffffff01")] // A number of eleven bytes.
    public void FieldThatGoRejects_LeavesTheMessageAsItIs(string field) => Assert.Equal(TxnWith(field), Remove(TxnWith(field)));

    /// <summary>A transaction that puts the key a, with more bytes in that put.</summary>
    private static string TxnWith(string field) => $"12{5 + (field.Length / 2):x2}12{3 + (field.Length / 2):x2}0a0161{field}";

    private static string Remove(string txn) =>
        Convert.ToHexStringLower(UnknownFields.Remove(Convert.FromHexString(txn), TxnRequest.Descriptor).Span);
}
