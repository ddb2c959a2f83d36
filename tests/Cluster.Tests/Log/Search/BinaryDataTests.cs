using System.IO.Compression;
using System.Text;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;

namespace Baton.Cluster.Tests.Log.Search;

/// <summary>A search finds a message that is not UTF-8 text, or counts it as not read.</summary>
public sealed class BinaryDataTests
{
    private const string Order = """{"name":"Müller","lines":["book","book","book","book","book","book","book","book"]}""";

    [Fact]
    public Task What_may_hide_a_match_is_counted_in_every_kind_of_result() => KafkaScenario.RunAsync(async s =>
    {
        byte[] protobuf = [0x08, 0x07];
        await SearchTests.ProduceAsync(
            s.Gateway,
            new NewMessage(Gzip(Order)),
            new NewMessage(protobuf),
            new NewMessage(Encoding.UTF32.GetBytes(Order)),
            new NewMessage("a"u8.ToArray(), Key: Gzip(Order)),
            new NewMessage("a"u8.ToArray(), Headers: [new("h", Gzip(Order))]),
            new NewMessage("\e[1m8=FIX\u000135=D\r\n"u8.ToArray(), [0, 0, 0, 7], [new("h", [0, 0, 0, 7])]),
            new NewMessage());

        foreach (var options in (string[])["--text Müller", "--text Müller --json"])
        {
            var run = await s.Cluster.Operator.RunAsync($"topics tail t {options}");

            Assert.Equal(0, run.ExitCode);
            Assert.Contains("only the bytes of 5 messages: for example, its value is binary", run.Error, StringComparison.Ordinal);
            Assert.Contains("found 0. The search is complete except", run.Error, StringComparison.Ordinal);
        }

        (string Query, long Undecoded)[] searches =
        [
            ("text=Müller", 5), ("text=Müller&before=0:latest", 5), ("key=Müller", 1), ("header=h=Müller", 1), ("header=h:Müller", 1),
            ("header=h", 0), ("header=other=Müller", 0), ("text=0xabcdef", 0), ("key=0xabcdef", 0), ("since=2000-01-01T00:00:00Z", 0),
        ];
        foreach (var (query, undecoded) in searches)
        {
            var page = (await s.Gateway.GetAsync<SearchPage>($"topics/t/search?{query}")).Value;
            Assert.Equal((query, undecoded), (query, page.Undecoded));
        }
    });

    [Fact]
    public Task Text_in_Latin1_and_UTF16_is_found() => KafkaScenario.RunAsync(async s =>
    {
        foreach (var encoding in (Encoding[])[Encoding.Latin1, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            var name = encoding.GetBytes("Jörg");
            await SearchTests.ProduceAsync(s.Gateway, new NewMessage(encoding.GetBytes(Order), name, [new("h", name)]));
        }

        foreach (var options in (string[])["--text Müller", "--text Jörg", "--key Jörg", "--header h=Jörg"])
        {
            await s.Cluster.ExpectAsync($"topics tail t {options}", 0, "found 3. The search is complete.");
        }
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("000001a2e0000007", 1_799_054_426_119)]
    [InlineData("0000000001000000", 16_777_216)]
    [ExtraData("fffffffe", -2)]
    [InlineData("1267", 4711)]
    public Task An_integer_has_no_schema_id_and_its_number_finds_it(string hex, long number) => KafkaScenario.RunAsync(async s =>
    {
        var bytes = Convert.FromHexString(hex);
        await SearchTests.ProduceAsync(s.Gateway, new NewMessage(bytes, bytes));

        foreach (var options in (string[])["", "--json"])
        {
            var run = await s.Cluster.Operator.RunAsync($"topics tail t {options}".Trim());
            Assert.DoesNotContain("schema", run.Rows[^1] + run.Error, StringComparison.OrdinalIgnoreCase);
        }

        await s.Cluster.ExpectAsync(FormattableString.Invariant($"topics tail t --key {number}"), 0, "found 1.");
        await s.Cluster.ExpectAsync("topics tail t --key 5", 0, "found 0. The search is complete.");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_key_of_eight_bytes_may_be_Avro_if_its_value_has_a_schema_id() => KafkaScenario.RunAsync(async s =>
    {
        await SearchTests.ProduceAsync(s.Gateway, new NewMessage([0, 0, 0, 0, 2, 14], Key: [0, 0, 0, 0, 1, 0xC0, 0xB8, 0x02]));

        await s.Cluster.ExpectAsync("topics tail t --key 20000", 0, "found 0. The search is complete except");
    });

    private static byte[] Gzip(string text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize))
        {
            gzip.Write(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(text, 20))));
        }

        return packed.ToArray();
    }
}
