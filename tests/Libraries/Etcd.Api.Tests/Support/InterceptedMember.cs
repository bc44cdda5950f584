using System.Reflection;
using Etcd.Server;

namespace Etcd.Api.Tests.Support;

/// <summary>A real member, one of whose methods does something else.</summary>
public class InterceptedMember : DispatchProxy
{
    private IMember? _member;
    private string _method = "";
    private Func<IMember, object?>? _instead;

    /// <param name="method">Name of the method.</param>
    /// <param name="instead">What it does instead.</param>
    public static IMember Wrap(IMember member, string method, Func<IMember, object?> instead)
    {
        IMember wrapped = Create<IMember, InterceptedMember>();
        var self = (InterceptedMember)(object)wrapped;
        (self._member, self._method, self._instead) = (member, method, instead);
        return wrapped;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        targetMethod!.Name == _method ? _instead!(_member!) : targetMethod.Invoke(_member, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
}
