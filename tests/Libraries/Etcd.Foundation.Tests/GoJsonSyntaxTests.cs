using System.Text;
using Etcd.Foundation.GoText;

namespace Etcd.Foundation.Tests;

/// <summary>Each text was given to etcd 3.4 and 3.5, which answer alike.</summary>
public sealed class GoJsonSyntaxTests
{
    [Theory]
    [InlineData("key=foo", "invalid character 'k' looking for beginning of value")]
    [InlineData("foo", "invalid character 'o' in literal false (expecting 'a')")]
    [InlineData("nul", "unexpected EOF")]
    [InlineData("{", "unexpected EOF")]
    [InlineData("{\"key\"", "unexpected EOF")]
    [InlineData("{\"key\"}", "invalid character '}' after object key")]
    [InlineData("{\"key\":", "unexpected EOF")]
    [InlineData("{\"key\":\"Zm9v\",}", "invalid character '}' looking for beginning of object key string")]
    [InlineData("{\"key\":\"Zm9v\" \"value\":1}", "invalid character '\"' after object key:value pair")]
    [InlineData("{'key':1}", @"invalid character '\'' looking for beginning of object key string")]
    [InlineData("{\"key\":\"Zm\\q9v\"}", "invalid character 'q' in string escape code")]
    [InlineData("{\"key\":\"\\u12g4\"}", "invalid character 'g' in \\u hexadecimal character escape")]
    [InlineData("{\"key\":\"Zm\t9v\"}", @"invalid character '\t' in string literal")]
    [InlineData("{\"lease\":01}", "invalid character '1' after object key:value pair")]
    [InlineData("{\"lease\":1.}", "invalid character '}' after decimal point in numeric literal")]
    [InlineData("{\"lease\":-}", "invalid character '}' in numeric literal")]
    [InlineData("{\"lease\":1e}", "invalid character '}' in exponent of numeric literal")]
    [InlineData("{\"value\":nil}", "invalid character 'i' in literal null (expecting 'u')")]
    [InlineData("{\"x\":[1,2,}", "invalid character '}' looking for beginning of value")]
    [InlineData("{\"x\":[1 2]}", "invalid character '2' after array element")]
    [InlineData("\ufeff{}", "invalid character 'ï' looking for beginning of value")]
    [InlineData(" {\"a\":[{}, [], {\"b\":[-0.5e+3, \"\\u12aF\\n\", true, null]}]} x", null)]
    [InlineData("[[[]]]]", null)]
    public void FindError_SpeaksAsGoDoes(string json, string? error) => Assert.Equal(error, GoJsonSyntax.FindError(Encoding.UTF8.GetBytes(json)));
}
