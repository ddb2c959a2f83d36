using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Log.Search;

namespace Baton.Gateway.Tests.Log;

/// <summary>What the CLI or the page shows of a message finds it.</summary>
public sealed class ShownTextTests
{
    private static readonly string[] Words =
    [
        "Müller", "O'Brien & Sons", "+49 30", "🎁", "say \"hi\"", @"C:\temp\", "a, b: {c}", "two\nlines", "\u202Egpj", " ", "4711", "",
        "10\u00A0kg", "8:00\u202FAM",
    ];

    private static readonly JsonSerializerOptions[] Producers =
        [new(), new() { WriteIndented = true, NewLine = "\r\n" }, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }];

    [Fact, Tier(Tier.Gate)]
    public void Any_piece_of_a_value_as_it_is_shown_finds_the_message()
    {
        var random = new Random(124);
        for (var round = 0; round < 400; round++)
        {
            var value = RandomValue(random);
            var shown = PayloadText.Of(value).Text!;
            foreach (var form in (string[])[VisibleText.Of(shown), AsInThePage(shown), AsPasted(AsInThePage(shown))])
            {
                var runes = form.EnumerateRunes().ToList();
                for (var n = 0; n < 20 && runes.Count > 0; n++)
                {
                    var piece = string.Concat(runes.Skip(random.Next(runes.Count)).Take(1 + random.Next(40)));
                    var isIndentation = string.IsNullOrWhiteSpace(piece);
                    Assert.True(isIndentation || new SearchTerm(piece).FindIn(value) is not null, $"'{piece}' of '{form}' is not found");
                }
            }
        }
    }

    [Theory]
    [InlineData("""{"id":4711}""", "\"id\": 4711", true)]
    [InlineData("""{"id": 4711}""", "\"id\":4711", true)]
    [InlineData("""{"n":"M\u00FCller"}""", @"M\u00FCller", true)]
    [InlineData("""{"body":"{\"n\":\"M\\u00FCller\"}"}""", "Müller", true)]
    [InlineData("""{"path":"C:\\temp"}""", @"C:\temp", true)]
    [InlineData("""{"id":4711}""", "47 11", false)]
    [InlineData("""{"n":"JürgenMüller"}""", "Jürgen Müller", false)]
    [InlineData("""{"n":"a b"}""", "ab", false)]
    [InlineData("""{"n":"M\u00FCller"}""", "müller", false)]
    public void Only_escapes_and_the_spaces_between_tokens_are_ignored(string value, string typed, bool isFound) =>
        Assert.Equal(isFound, new SearchTerm(typed).FindIn(Encoding.UTF8.GetBytes(value)) is not null);

    [Theory]
    [InlineData("Jürgen\u00A0Müller", "Jürgen Müller")]
    [InlineData("Jürgen Müller", "Jürgen\u00A0Müller")]
    [InlineData("8:00\u202FAM\u2009\u3000x", "8:00 AM x")]
    [InlineData("one\r\ntwo", "one two")]
    [InlineData("one\r\ntwo\rthree", @"one two\u000Dthree")]
    [InlineData("""{"n":"10\u00A0kg"}""", "\"n\": \"10 kg\"")]
    public void A_space_in_the_text_stands_for_any_space_or_line_break(string value, string typed) =>
        Assert.NotNull(new SearchTerm(typed).FindIn(Encoding.UTF8.GetBytes(value)));

    [Theory]
    [InlineData("a\u00A0b", "a b", true)]
    [InlineData("a b", "a\u202Fb", true)]
    [InlineData("a  b", "a b", false)]
    [InlineData("4711 ", "4711", false)]
    [InlineData("4711 ", "4711 ", true)]
    public void The_number_of_spaces_counts_in_a_key_but_not_their_kind(string key, string typed, bool isFound) =>
        Assert.Equal(isFound, new SearchTerm(typed).Is(Encoding.UTF8.GetBytes(key)));

    [Theory]
    [InlineData("4711   ", "4711␣␣␣")]
    [InlineData("  47 11 ", "␣␣47 11␣")]
    [InlineData("  ", "␣␣")]
    [InlineData("7\u00A0", "0x37c2a0")]
    [InlineData("\u30007", "0xe3808037")]
    [InlineData("7\u3164 ", "0x37e385a420")]
    [InlineData("7␣", "0x37e290a3")]
    public void A_keys_padding_is_shown_also_in_a_match(string text, string shown)
    {
        var key = Encoding.UTF8.GetBytes(text);
        var message = new TopicMessage(0, DateTimeOffset.UnixEpoch, key, [], []);

        var match = new MessageFilter(null, [], new SearchTerm(text[..1])).FindText(message, key: null, value: null)!;

        Assert.Equal(shown, KeyText.Of(key));
        Assert.Equal(shown, match.Before + match.Text + match.After);
        Assert.Equal(key, KeyText.Parse(shown));
        Assert.True(new SearchTerm(shown).Is(key));
    }

    [Fact]
    public void Every_key_has_its_own_notation_which_finds_it()
    {
        var random = new Random(124);
        string[] texts = [.. Words, "(null)", "(empty)", "0x00", "0x4142", "\"0x00\"", "0x2230783030", """{"n":"M\u00FCller"}"""];
        var keys = texts.Select(Encoding.UTF8.GetBytes).Concat(Enumerable.Range(0, 200).Select(_ => RandomValue(random))).Append(null);
        foreach (var key in keys)
        {
            var shown = KeyText.Of(key);

            Assert.Equal(key, KeyText.Parse(shown));
            Assert.Equal(shown, VisibleText.Of(shown));
            Assert.True(new SearchTerm(shown).Is(key), shown);
        }
    }

    [Fact]
    public void A_match_in_a_key_with_escapes_shows_the_key_that_produce_takes()
    {
        var key = """{"Tenant":"M\u00FCller","Id":7}"""u8.ToArray();
        var message = new TopicMessage(0, DateTimeOffset.UnixEpoch, key, [], []);

        var match = new MessageFilter(null, [], new SearchTerm("Müller")).FindText(message, key: null, value: null)!;

        Assert.Equal(key, KeyText.Parse(match.Before + match.Text + match.After));
    }

    [Theory]
    [InlineData("from=a=b", true)]
    [InlineData("from: a=b", true)]
    [InlineData("[from: a=b]", true)]
    [InlineData("from:a=b", true)]
    [InlineData("from: a", false)]
    public void A_header_is_found_as_it_is_printed(string typed, bool isFound) =>
        Assert.Equal(isFound, new HeaderCondition(typed).Matches(new MessageHeader("from", "a=b"u8.ToArray())));

    private static byte[] RandomValue(Random random) => random.Next(6) switch
    {
        0 => [.. Enumerable.Range(0, random.Next(12)).Select(_ => (byte)random.Next(256))],
        1 => Encoding.UTF8.GetBytes(string.Join("\r\n\t", random.GetItems(Words, 4))),
        _ => JsonSerializer.SerializeToUtf8Bytes(new JsonArray(RandomJson(random, depth: 3)), Producers[random.Next(Producers.Length)]),
    };

    private static JsonNode? RandomJson(Random random, int depth) => random.Next(depth > 0 ? 6 : 3) switch
    {
        0 => random.GetItems(Words, 1)[0],
        1 => random.Next(-5, 5_000) / 4.0,
        2 => random.Next(2) == 0 ? null : true,
        3 => new JsonArray([.. Enumerable.Range(0, random.Next(3)).Select(_ => RandomJson(random, depth - 1))]),
        _ => new JsonObject(random.GetItems(Words, 3).Distinct(StringComparer.Ordinal)
            .Select(name => KeyValuePair.Create(name, RandomJson(random, depth - 1)))),
    };

    /// <summary>A browser copies a no-break space as a space, and its fields have no line breaks.</summary>
    private static string AsPasted(string shown) => shown.Replace('\u00A0', ' ').Replace('\n', ' ');

    /// <summary>It indents JSON, and keeps line breaks and tabs.</summary>
    private static string AsInThePage(string shown)
    {
        var (text, isInString, isJson) = (new StringBuilder(), false, shown.StartsWith('['));
        for (var i = 0; i < shown.Length; i++)
        {
            var token = isInString && shown[i] == '\\' ? shown.Substring(i++, 2) : $"{shown[i]}";
            isInString ^= isJson && token == "\"";
            text.Append(isInString || !isJson ? token : token switch
            {
                "{" or "[" or "," => $"{token}\n    ",
                "}" or "]" => $"\n  {token}",
                ":" => ": ",
                _ => token.Trim(),
            });
        }

        var lines = text.Replace("\r\n", "\n").ToString().Split('\n');
        return string.Join('\n', lines.Select(line => string.Join('\t', line.Split('\t').Select(VisibleText.Of))));
    }
}
