using System.Text;
using Baton.Core.Api;

namespace Baton.Gateway.Search;

/// <summary>What a person has typed. It stands for itself and, if it has the notation of binary data, also for those bytes.</summary>
internal sealed class SearchTerm(string text)
{
    private readonly byte[] _utf8 = Encoding.UTF8.GetBytes(text);
    private readonly string _quoted = $"\"{text}\"";

    private readonly byte[]? _binary = text is ['0', 'x', _, ..] && text.Length % 2 == 0 && text.Skip(2).All(char.IsAsciiHexDigit)
        ? Convert.FromHexString(text.AsSpan(2))
        : null;

    /// <summary>Whether it is all of a payload. A decoded string needs no quotes.</summary>
    public bool Is(byte[]? bytes, PayloadText? decoded = null) => bytes is not null
        && (bytes.AsSpan().SequenceEqual(_utf8) || (_binary is not null && bytes.AsSpan().SequenceEqual(_binary))
            || (decoded?.DecodedText() is { } json && (json == text || json == _quoted)));

    /// <summary>Whether a payload contains it. Text is also found inside binary data that was not decoded.</summary>
    public bool IsIn(byte[]? bytes, PayloadText? decoded = null) => (_binary is not null && bytes.AsSpan().IndexOf(_binary) >= 0)
        || (decoded?.DecodedText() is { } json ? IsIn(json) : bytes.AsSpan().IndexOf(_utf8) >= 0);

    public bool IsIn(string other) => other.Contains(text, StringComparison.Ordinal);
}
