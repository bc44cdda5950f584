using System.Globalization;
using System.Numerics;
using Etcd.Cli.Text;

namespace Etcd.Hosting.Configuration;

/// <summary>What a word without quotes means to Go's YAML reader (YAML 1.1 as gopkg.in/yaml.v2 has it): <c>yes</c> is true, and <c>010</c> is 8.</summary>
internal static class YamlWords
{
    /// <summary>The value as the setting's text: <c>true</c> for <c>on</c>, decimal digits for any number.</summary>
    public static string Resolve(string word) => word switch
    {
        "y" or "Y" or "yes" or "Yes" or "YES" or "true" or "True" or "TRUE" or "on" or "On" or "ON" => "true",
        "n" or "N" or "no" or "No" or "NO" or "false" or "False" or "FALSE" or "off" or "Off" or "OFF" => "false",
        _ => word.Length > 0 && (char.IsAsciiDigit(word[0]) || word[0] is '+' or '-' or '.') ? ResolveNumber(word) : word,
    };

    private static string ResolveNumber(string word)
    {
        string digits = word.Replace("_", "", StringComparison.Ordinal);
        if (GoNumber.TryParse(digits, out BigInteger whole) && whole >= long.MinValue && whole <= ulong.MaxValue)
            return whole.ToString(CultureInfo.InvariantCulture);
        // 5000.0 and 5e3 are whole numbers, too.
        return decimal.TryParse(digits, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out decimal number)
            && decimal.IsInteger(number)
                ? number.ToString("F0", CultureInfo.InvariantCulture)
                : word;
    }
}
