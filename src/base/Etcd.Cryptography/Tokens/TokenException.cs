namespace Etcd.Cryptography.Tokens;

/// <summary>The values of CK_RV that are told apart.</summary>
public enum TokenResult : uint
{
    Ok = 0, AttributeSensitive = 0x11, AttributeTypeInvalid = 0x12, EncryptedDataInvalid = 0x40, KeySizeRange = 0x62,
    KeyTypeInconsistent = 0x63, KeyFunctionNotPermitted = 0x68, MechanismInvalid = 0x70, MechanismParamInvalid = 0x71, PinIncorrect = 0xa0,
    PinInvalid = 0xa1, PinLenRange = 0xa2, PinExpired = 0xa3, PinLocked = 0xa4, AlreadyLoggedIn = 0x100, NotLoggedIn = 0x101,
    BufferTooSmall = 0x150, AlreadyInitialized = 0x191,
}

public sealed class TokenException(TokenResult result) : Exception($"PKCS#11 error 0x{(uint)result:x}")
{
    public TokenResult Result => result;
}
