using System.IO.Enumeration;

namespace Etcd.Store.AtRest;

/// <summary>One kind of file or folder in <see cref="MemberLayout"/>.</summary>
/// <param name="Pattern">Its name; <c>*</c> stands for any text.</param>
public sealed record LayoutRow(Place Place, string Pattern, Content Content, Deleter DeletedBy)
{
    internal bool Matches(string name) => FileSystemName.MatchesSimpleExpression(Pattern, name, ignoreCase: false);
}

/// <summary>A folder of a member.</summary>
public enum Place
{
    /// <summary><c>--data-dir</c>.</summary>
    Data,
    Member,
    Snap,

    /// <summary><c>member/wal</c>, or <c>--wal-dir</c>.</summary>
    Wal,
    Audit,
}

/// <summary>In which format a file holds the keys and values of clients.</summary>
public enum Content
{
    None,
    Database,
    Log,
    Snapshot,

    /// <summary>A folder with files that do.</summary>
    Files,
}

public enum Deleter
{
    /// <summary>The member needs it for as long as it exists.</summary>
    Nobody,

    /// <summary>The member, when it no longer needs the file.</summary>
    Member,
    NextStart,

    /// <summary>The member if the file lacks its encryption key, and otherwise the operator.</summary>
    KeyChange,
    Operator,
}
