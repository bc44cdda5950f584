using System.Text;
using Etcd.Cryptography;
using Etcd.Cryptography.Tokens;
using Etcd.Encryption.Sources.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Encryption.Sources.Tokens;

/// <summary>An AES key that never leaves its token. A wrapped key is <c>nonce (12) | ciphertext | tag (16)</c> of AES-GCM.</summary>
internal sealed class TokenSource(TokenUri uri, string module, SecretFile? pinFile) : IOperatorSource
{
    private const int CheckValueBytes = 3;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    /// <summary>A library's login and reset affect the whole process.</summary>
    private static readonly SemaphoreSlim s_turn = new(1);

    private string? _rejectedPin;

    public string Location => uri.ToString();

    public static TokenSource Parse(string text, Func<string, string?> environment)
    {
        const string Fix = $"write {TokenUri.Form}";
        TokenUri uri;
        try
        {
            uri = TokenUri.Parse(text);
        }
        catch (FormatException malformed)
        {
            throw Invalid.Key(malformed.Message, Fix);
        }
        string module = uri.Module ?? throw Invalid.Key("the pkcs11: URI has no module-path", Fix);
        if (uri is { Label: null, Id: null })
            throw Invalid.Key("the pkcs11: URI names no key: it has neither object nor id", Fix);
        SecretFile? pinFile =
            uri.PinSource is { } path ? new(KeyPath.Resolve(path, environment), "the PIN file", "check pin-source") : null;
        return new TokenSource(uri, module, pinFile);
    }

    public string ReadKeyName() => WithKey(static key => key.Name, CancellationToken.None);

    public WrappedKey Wrap(byte[] dataKey, CancellationToken cancellationToken) => WithKey(
        key =>
        {
            byte[] nonce = SecureRandom.GetBytes(Cryptoki.NonceBytes);
            byte[] encrypted = key.Library.Encrypt(key.Session, key.Handle, nonce, dataKey);
            return new WrappedKey(key.Name, [.. nonce, .. encrypted]);
        },
        cancellationToken);

    // The rest of the name is not compared: the key may have been copied to another token or label.
    public byte[]? TryUnwrap(WrappedKey wrapped, CancellationToken cancellationToken) =>
        wrapped.KeyName.StartsWith(TokenUri.Scheme, StringComparison.Ordinal) && wrapped.Bytes.Length > Cryptoki.NonceBytes + Cryptoki.TagBytes
            ? WithKey(key => TryDecrypt(key, wrapped), cancellationToken)
            : null;

    public void Review(IEnumerable<string> dataDirectories, Action<string, string> warn)
    {
        if (uri.PinValue is not null)
            warn($"the PIN of {uri} is in the settings, where others may read it", "replace pin-value=PIN with pin-source=FILE");
        pinFile?.WarnIfExposed(dataDirectories, warn);
    }

    public void Dispose()
    {
    }

    private static byte[]? TryDecrypt(OpenKey key, WrappedKey wrapped)
    {
        try
        {
            return key.Library.Decrypt(key.Session, key.Handle, wrapped.Bytes[..Cryptoki.NonceBytes], wrapped.Bytes[Cryptoki.NonceBytes..]);
        }
        // Tokens do not agree on the error for a wrong tag.
        catch (TokenException failure) when (failure.Result == TokenResult.EncryptedDataInvalid || wrapped.KeyName != key.Name)
        {
            return null;
        }
    }

    /// <summary>A call into a library cannot be interrupted, so it gets a thread that can be left behind: at most one, which keeps the
    /// turn.</summary>
    private T WithKey<T>(Func<OpenKey, T> use, CancellationToken cancellationToken)
    {
        if (s_turn.Wait(s_timeout, cancellationToken))
        {
            Task<T> call = Task.Factory.StartNew(() => Run(use), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            if (Task.WaitAny([call], (int)s_timeout.TotalMilliseconds, cancellationToken) == 0)
                return call.GetAwaiter().GetResult();
        }
        throw new KeyException(KeyError.Unavailable, $"{uri} does not respond within {s_timeout.TotalSeconds}s", "check the token");
    }

    private T Run<T>(Func<OpenKey, T> use)
    {
        Cryptoki? library = null;
        try
        {
            if (!Os.IsUnix)
                throw Invalid.Key("pkcs11: keys are not supported on Windows", "use file: or vault:");
            library = Cryptoki.Load(module);
            library.Initialize();
            (nuint slot, string token) = FindToken(library);
            nuint session = library.OpenSession(slot);
            try
            {
                LogIn(library, session);
                return use(FindKey(library, session, token));
            }
            finally
            {
                library.CloseSession(session);
            }
        }
        catch (DllNotFoundException missing)
        {
            throw Invalid.Key(
                missing.Message, "set module-path to the library of the token's maker, such as /usr/lib/softhsm/libsofthsm2.so");
        }
        catch (TokenException failure)
        {
            KeyException explained = Explain(failure);
            if (explained.Error == KeyError.Unavailable)
                library?.Reset();
            throw explained;
        }
        finally
        {
            s_turn.Release();
        }
    }

    private (nuint Slot, string Label) FindToken(Cryptoki library)
    {
        List<Token> all = library.ListTokens();
        string labels = string.Join(", ", all.Select(static token => token.Label).Order(StringComparer.Ordinal));
        List<Token> matching = all.FindAll(token => token.Matches(uri.Token, uri.Serial));
        // Some libraries look for tokens only when they are initialized.
        if (matching.Count == 0)
            library.Reset();
        return matching switch
        {
            [var only] => (only.Slot, only.Label),
            [] when all.Count == 0 => throw new KeyException(
                KeyError.Unavailable, $"{module} sees no token", "connect the token, and check that this user may use it"),
            [] => throw Invalid.Key($"the token of {uri} is not among those of {module}: {labels}", "correct token=, or connect it"),
            _ => throw Invalid.Key($"several tokens match {uri}: {labels}", "choose one with token= or serial="),
        };
    }

    private void LogIn(Cryptoki library, nuint session)
    {
        if ((pinFile?.ReadText() ?? uri.PinValue) is not { } pin)
            return;
        // A member checks its key regularly, and a token locks after a few wrong PINs.
        if (pin == _rejectedPin || pin.Length == 0)
            throw new TokenException(TokenResult.PinIncorrect);
        try
        {
            library.Login(session, Encoding.UTF8.GetBytes(pin));
        }
        catch (TokenException failure) when (failure.Result == TokenResult.PinIncorrect)
        {
            _rejectedPin = pin;
            throw;
        }
    }

    private OpenKey FindKey(Cryptoki library, nuint session, string token)
    {
        byte[]? label = uri.Label is null ? null : Encoding.UTF8.GetBytes(uri.Label);
        nuint key = library.FindKeys(session, KeyClass.Secret, label, uri.Id) switch
        {
            [var only] => only,
            [] when uri is { PinSource: null, PinValue: null } => throw new TokenException(TokenResult.NotLoggedIn),
            [] => throw Invalid.Key(
                $"there is no secret key {uri}",
                $"check the name; for a first key, run pkcs11-tool --module {module} --token-label '{token}' --login --keygen "
                + $"--key-type AES:32 --label '{uri.Label ?? "etcd"}' --sensitive --private"),
            _ => throw Invalid.Key($"several keys match {uri}", "choose one with id="),
        };
        // Labels can be equal for different keys, and differ for copies of one.
        string name = library.Read(session, key, KeyField.CheckValue) is { Length: CheckValueBytes } check
            ? $"{TokenUri.Scheme}kcv={Convert.ToHexStringLower(check)}"
            : Location;
        return new OpenKey(library, session, key, name);
    }

    private KeyException Explain(TokenException failure) => failure.Result switch
    {
        TokenResult.PinIncorrect or TokenResult.PinInvalid or TokenResult.PinLenRange =>
            Invalid.Key($"wrong PIN for {uri}", "correct it before the next start: a token locks after a few wrong PINs"),
        TokenResult.PinLocked or TokenResult.PinExpired =>
            Invalid.Key($"the PIN for {uri} is locked or has expired", "have the token's security officer set a new one"),
        TokenResult.NotLoggedIn => Invalid.Key($"{uri} shows no such key without a PIN", "add &pin-source=FILE to the URI"),
        TokenResult.KeySizeRange or TokenResult.KeyTypeInconsistent or TokenResult.KeyFunctionNotPermitted or TokenResult.MechanismInvalid
            or TokenResult.MechanismParamInvalid => Invalid.Key(
                $"{uri} cannot be used for AES-GCM ({failure.Message})", "use an AES key that has CKA_ENCRYPT and CKA_DECRYPT"),
        _ => new KeyException(KeyError.Unavailable, $"{uri} failed with {failure.Message}", "check the token and the settings of its library"),
    };

    private sealed record OpenKey(Cryptoki Library, nuint Session, nuint Handle, string Name);
}
