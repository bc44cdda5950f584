using System.Text;
using Etcd.Enrollment;
using Etcd.Enrollment.Clients;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Google.Protobuf;

namespace Etcd.Kubernetes.Clients;

/// <summary>Gives each declared client a user, with the password of its Secret or with none. One caller at a time.</summary>
internal sealed class ClientUsers(IMember member, Logger log)
{
    /// <summary>The limit of bcrypt.</summary>
    private const int MaxPasswordBytes = 72;

    /// <summary>The password and the hash that were last found to match, by user. Each round would otherwise cost a bcrypt.</summary>
    private readonly Dictionary<string, (string Password, ByteString Hash)> _verified = [];

    /// <param name="home">The namespace that has the client's Secrets.</param>
    /// <exception cref="KubernetesException">The user is unchanged.</exception>
    public async Task UpdateAsync(IKubernetes home, DeclaredClient client, CancellationToken cancellationToken)
    {
        string name = client.Name;
        string? password = client.PasswordSecret is null ? null : await ReadPasswordAsync(home, client, cancellationToken);
        User? user = member.Auth.Current.Users.GetValueOrDefault(name);
        if (password is null && user is { Password.IsEmpty: false } && !DeclaredMark.IsOn(member, name))
        {
            throw new KubernetesException(
                $"the user {name} has a password, which would get the client's rights",
                $"set clients.{name}.passwordSecret, rename the client, or: "
                    + ShellLine.Of($"etcdctl user delete {name:operand}"));
        }
        // Whether a user can have a password is fixed when it is added.
        if (password is null ? user is { Password.IsEmpty: false } : user is { Options.NoPassword: true })
        {
            await member.ProposeAsServerAsync(RequestKind.AuthUserDelete, new AuthUserDeleteRequest { Name = name }, cancellationToken);
            user = null;
        }
        if (user is null)
        {
            string hash = password is null ? "" : await member.HashPasswordAsync(password, cancellationToken);
            var add = new AuthUserAddRequest { Name = name, HashedPassword = hash, Options = new() { NoPassword = password is null } };
            await member.ProposeAsServerAsync(RequestKind.AuthUserAdd, add, cancellationToken);
        }
        else if (password is not null && _verified.GetValueOrDefault(name) != (password, user.Password))
        {
            await ChangeIfDifferentAsync(name, password, user.Password, cancellationToken);
        }
    }

    private static async Task<string> ReadPasswordAsync(IKubernetes home, DeclaredClient client, CancellationToken cancellationToken)
    {
        (string secret, string key) = (client.PasswordSecret!, client.PasswordKey);
        string kubectl = ShellLine.Of($"kubectl --namespace {home.Namespace}");
        string place = $"client {client.Name}: the Secret {secret} in the namespace {home.Namespace}", password;
        try
        {
            password = (await home.ReadSecretAsync(secret, cancellationToken))[key];
        }
        catch (KubernetesException missing) when (missing.IsMissing)
        {
            throw new KubernetesException(
                $"{place} is missing",
                ShellLine.Of($"run: printf %s $(openssl rand -hex 16) | {kubectl:ready} create secret generic {secret} "
                    + $"--from-file {$"{key}=/dev/stdin"}"));
        }
        string? flaw = password.Length == 0 ? "no password"
            : Encoding.UTF8.GetByteCount(password) > MaxPasswordBytes ? $"a password of more than {MaxPasswordBytes} bytes"
            // Some clients would strip a final line break, and others would send it.
            : password.Any(static letter => char.IsControl(letter) || letter == '\ufffd') ? "a password with a line break or binary data"
            : null;
        return flaw is null ? password : throw new KubernetesException(
            $"{place} has {flaw} under the key {key}",
            $"correct clients.{client.Name}.passwordKey, or run: "
                + ShellLine.Of($"printf 'stringData: {{\"%s\": \"%s\"}}' {key} $(openssl rand -hex 16) | "
                + $"{kubectl:ready} patch secret {secret} --patch-file /dev/stdin"));
    }

    /// <summary>A change ends the user's tokens and watches, so a new leader must not set the same password again.</summary>
    private async Task ChangeIfDifferentAsync(string name, string password, ByteString storedHash, CancellationToken cancellationToken)
    {
        if (await member.VerifyPasswordAsync(storedHash.ToStringUtf8(), password, cancellationToken))
        {
            _verified[name] = (password, storedHash);
            return;
        }
        string hash = await member.HashPasswordAsync(password, cancellationToken);
        var change = new AuthUserChangePasswordRequest { Name = name, HashedPassword = hash };
        await member.ProposeAsServerAsync(RequestKind.AuthUserChangePassword, change, cancellationToken);
        log.Info("changed the password of a client to that of its Secret", ("name", name));
    }
}
