using System.Globalization;

namespace Baton.TestLibrary;

/// <summary>
/// A query's <c>$filter</c>: comparisons of a property with a constant, joined by <c>and</c>, <c>or</c> and <c>not</c>.
/// A comparison is false, also with <c>ne</c>, if the entity lacks the property or has it with another type.
/// </summary>
internal sealed class RowFilter
{
    private readonly string _text;
    private readonly Condition? _condition;
    private readonly (string Low, string? High) _partitions;
    private readonly (string Low, string? High) _rows;
    private int _at;

    public RowFilter(string? text)
    {
        _text = text?.Trim() ?? "";
        try
        {
            _condition = _text.Length == 0 ? null : ParseOr();
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw Malformed();
        }

        if (_at < _text.Length)
        {
            throw Malformed();
        }

        (_partitions, _rows) = (Bounds(_condition, "PartitionKey"), Bounds(_condition, "RowKey"));
    }

    /// <summary>No entity before this key matches.</summary>
    public ModelRowKey First => new(_partitions.Low, _rows.Low);

    /// <summary>Whether no entity matches from this key on.</summary>
    public bool EndsBefore(ModelRowKey key) => _partitions.High is { } last && string.CompareOrdinal(key.Partition, last) switch
    {
        0 => _rows.High is { } lastRow && string.CompareOrdinal(key.Row, lastRow) > 0,
        var order => order > 0,
    };

    public bool Matches(ModelRow row) => _condition is null || Holds(_condition, row);

    /// <summary>Reads the string in quotes at <paramref name="at"/>, in which two quotes stand for one, and moves past it.</summary>
    public static string ReadQuoted(string text, ref int at)
    {
        var (start, end) = (at + 1, at - 1);
        while (end + 1 < text.Length && text[end + 1] == '\'')
        {
            end = text.IndexOf('\'', end + 2);
            if (end < 0)
            {
                break;
            }
        }

        at = end >= start ? end + 1 : throw StorageRefusal.Invalid($"A quote is missing in: {text}");
        return text[start..end].Replace("''", "'", StringComparison.Ordinal);
    }

    private static bool Holds(Condition condition, ModelRow row) => condition switch
    {
        Both both => Holds(both.Left, row) && Holds(both.Right, row),
        Either either => Holds(either.Left, row) || Holds(either.Right, row),
        Negation negation => !Holds(negation.Inner, row),
        _ => ((Comparison)condition).Holds(row),
    };

    // Inclusive, and never too narrow.
    private static (string Low, string? High) Bounds(Condition? condition, string key)
    {
        if (condition is Both both)
        {
            var (left, right) = (Bounds(both.Left, key), Bounds(both.Right, key));
            return (string.CompareOrdinal(left.Low, right.Low) > 0 ? left.Low : right.Low, left.High ?? right.High);
        }

        return condition is Comparison { Value: string value } comparison && comparison.Property == key
            ? (comparison.Operator is "eq" or "ge" or "gt" ? value : "", comparison.Operator is "eq" or "le" or "lt" ? value : null)
            : ("", null);
    }

    private Condition ParseOr()
    {
        var condition = ParseAnd();
        while (Take("or"))
        {
            condition = new Either(condition, ParseAnd());
        }

        return condition;
    }

    private Condition ParseAnd()
    {
        var condition = ParseTerm();
        while (Take("and"))
        {
            condition = new Both(condition, ParseTerm());
        }

        return condition;
    }

    private Condition ParseTerm()
    {
        if (Take("not"))
        {
            return new Negation(ParseTerm());
        }

        if (Take("("))
        {
            var inner = ParseOr();
            return Take(")") ? inner : throw Malformed();
        }

        var (property, comparison) = (ReadToken(), ReadToken());
        return comparison is "eq" or "ne" or "gt" or "ge" or "lt" or "le"
            ? new Comparison(property, comparison, ParseConstant())
            : throw Malformed();
    }

    private object ParseConstant()
    {
        var token = ReadToken();
        if (_at < _text.Length && _text[_at] == '\'')
        {
            var quoted = ReadQuoted(_text, ref _at);
            return token switch
            {
                "" => quoted,
                "datetime" => ModelRow.ParseTime(quoted),
                "guid" => Guid.Parse(quoted),
                "X" or "binary" => Convert.FromHexString(quoted),
                _ => throw Malformed(),
            };
        }

        return token switch
        {
            "true" or "false" => token == "true",
            [.., 'L'] => long.Parse(token[..^1], CultureInfo.InvariantCulture),
            _ when int.TryParse(token, CultureInfo.InvariantCulture, out var number) => number,
            _ => (object)double.Parse(token, CultureInfo.InvariantCulture),
        };
    }

    private bool Take(string token)
    {
        var before = _at;
        if (ReadToken() == token)
        {
            return true;
        }

        _at = before;
        return false;
    }

    // A bracket or a word. Empty before a quote and at the end.
    private string ReadToken()
    {
        while (_at < _text.Length && _text[_at] == ' ')
        {
            _at++;
        }

        var start = _at;
        _at += _text.AsSpan(start).IndexOfAny(" ()'") switch
        {
            < 0 => _text.Length - start,
            0 when _text[start] != '\'' => 1,
            var length => length,
        };
        return _text[start.._at];
    }

    private StorageRefusal Malformed() => StorageRefusal.Invalid($"Syntax error at position {_at} in '{_text}'.");

    private abstract record Condition;

    private sealed record Both(Condition Left, Condition Right) : Condition;

    private sealed record Either(Condition Left, Condition Right) : Condition;

    private sealed record Negation(Condition Inner) : Condition;

    private sealed record Comparison(string Property, string Operator, object Value) : Condition
    {
        public bool Holds(ModelRow row)
        {
            if (row[Property] is not { } found || found.GetType() != Value.GetType())
            {
                return false;
            }

            var order = found switch
            {
                string text => string.CompareOrdinal(text, (string)Value),
                byte[] bytes => bytes.AsSpan().SequenceCompareTo((byte[])Value),
                _ => ((IComparable)found).CompareTo(Value),
            };
            return Operator switch
            {
                "eq" => order == 0,
                "ne" => order != 0,
                "gt" => order > 0,
                "ge" => order >= 0,
                "lt" => order < 0,
                _ => order <= 0,
            };
        }
    }
}
