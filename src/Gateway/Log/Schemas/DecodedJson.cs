using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Unicode;
using Baton.Core.Runtime.Text;

namespace Baton.Gateway.Log.Schemas;

/// <summary>
/// The JSON of one decoded value, and the limits of decoding it. Every step of a decoder writes or calls <see cref="Spend"/>, so the
/// limits also bound its time and memory. Only what JSON requires is escaped, since a filter compares this text with what people type.
/// </summary>
/// <param name="inputBytes">The size of the encoded value.</param>
internal sealed class DecodedJson(int inputBytes)
{
    public const int MaxChars = 4 * 1024 * 1024;
    public const int MaxDepth = 64;

    private const int BaseChars = 64 * 1024, CharsPerByte = 256;
    private const int MaxDecimalBytes = 128, MaxScale = 1_000;

    private readonly StringBuilder _text = new();
    private long _left = Math.Min(MaxChars, BaseChars + ((long)CharsPerByte * inputBytes));
    private int _depth;

    /// <exception cref="InvalidDataException">Replacement characters would hide damaged data, or a wrong schema.</exception>
    public static string StringOf(ReadOnlySpan<byte> utf8) =>
        Utf8.IsValid(utf8) ? Encoding.UTF8.GetString(utf8) : throw new InvalidDataException("a string is not UTF-8");

    /// <exception cref="InvalidDataException">The limit is reached.</exception>
    public void Spend(long chars)
    {
        _left -= chars;
        if (_left < 0)
        {
            throw new InvalidDataException("it expands to too much text");
        }
    }

    public void Open(char bracket)
    {
        if (++_depth > MaxDepth)
        {
            throw new InvalidDataException($"it is nested more than {MaxDepth} deep");
        }

        Literal([bracket]);
    }

    public void Close(char bracket)
    {
        _depth--;
        _text.Append(bracket);
    }

    public void Name(string name)
    {
        Text(name);
        _text.Append(':');
    }

    /// <summary>Begins a value, after a comma if it follows another.</summary>
    public void Literal(ReadOnlySpan<char> token)
    {
        Spend(token.Length + 2);
        _text.Append(_text.Length == 0 || _text[^1] is '{' or '[' or ':' ? "" : ",").Append(token);
    }

    public void Text(string text)
    {
        Spend(text.Length);
        Literal("\"");
        foreach (var character in text)
        {
            if (EscapeOf(character) is { } escape)
            {
                Spend(escape.Length);
                _text.Append(escape);
            }
            else
            {
                _text.Append(character);
            }
        }

        _text.Append('"');
    }

    public void Bytes(ReadOnlySpan<byte> bytes) => Text(PayloadText.Hex(bytes));

    public void Number<T>(T number)
        where T : INumberBase<T>
    {
        var text = number.ToString(null, CultureInfo.InvariantCulture);
        Literal(T.IsFinite(number) ? text : $"\"{text}\"");
    }

    /// <summary>A big-endian two's complement number, divided by 10 to the power of <paramref name="scale"/>.</summary>
    public void Scaled(ReadOnlySpan<byte> unscaled, int scale)
    {
        if (unscaled.Length > MaxDecimalBytes || scale is < -MaxScale or > MaxScale)
        {
            throw new InvalidDataException("a decimal has too many digits");
        }

        Spend(Math.Abs(scale));
        var number = new BigInteger(unscaled, isUnsigned: false, isBigEndian: true) * BigInteger.Pow(10, Math.Max(0, -scale));
        var digits = BigInteger.Abs(number).ToString(CultureInfo.InvariantCulture).PadLeft(Math.Max(0, scale) + 1, '0');
        Literal((number.Sign < 0 ? "-" : "") + (scale > 0 ? digits.Insert(digits.Length - scale, ".") : digits));
    }

    /// <summary>A time as so many units since 1970. One beyond the calendar stays a number.</summary>
    public void Time(Int128 count, long nanosPerUnit, string format = "s", string zone = "")
    {
        const long NanosPerSecond = 1_000_000_000;
        var nanos = (count * nanosPerUnit) + ((Int128)DateTime.UnixEpoch.Ticks * TimeSpan.NanosecondsPerTick);
        var ticks = nanos / TimeSpan.NanosecondsPerTick;
        if (nanos < 0 || ticks > DateTime.MaxValue.Ticks)
        {
            Number(count);
            return;
        }

        var fraction = string.Create(CultureInfo.InvariantCulture, $".{nanos % NanosPerSecond:D9}").TrimEnd('0').TrimEnd('.');
        Text(new DateTime((long)ticks, DateTimeKind.Utc).ToString(format, CultureInfo.InvariantCulture) + fraction + zone);
    }

    public override string ToString() => _text.ToString();

    private static string? EscapeOf(char character) => character switch
    {
        '"' => "\\\"",
        '\\' => @"\\",
        '\n' => @"\n",
        '\r' => @"\r",
        '\t' => @"\t",
        < ' ' => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}"),
        _ => null,
    };
}
