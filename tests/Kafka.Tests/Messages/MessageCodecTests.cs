using System.Globalization;
using Baton.Kafka.Messages;
using Baton.Kafka.Wire;

namespace Baton.Kafka.Tests.Messages;

public sealed class MessageCodecTests
{
    public static TheoryData<string, bool, byte[]> Messages()
    {
        var data = new TheoryData<string, bool, byte[]>();
        foreach (var (heading, comment, bytes) in GoldenBytes.Read(GoldenBytes.RequestFiles))
        {
            data.Add(heading, comment.StartsWith("# request", StringComparison.Ordinal), bytes);
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(Messages))]
    public void What_real_clients_sent_and_accepted_is_read_and_written_alike(string heading, bool isRequest, byte[] bytes)
    {
        var (api, version) = Named(heading);
        ReadOnlyMemory<byte> body = bytes.AsMemory(sizeof(int));
        if (isRequest)
        {
            var header = MessageCodec.ReadHeader(bytes, out body);
            Assert.Equal((api.Key, version), (header.ApiKey, header.Version));
        }

        var isFlexible = api.IsFlexible(version);
        var reader = new MessageReader(body, version, isFlexible);
        if (isRequest || api.Key != KafkaApi.ApiVersionsKey)
        {
            reader.SkipTags();
        }

        var message = MessageShape.Of(isRequest ? api.Request : api.Response).Read(reader);
        Assert.Equal(0, reader.Wire.Left);

        var writer = new MessageWriter(new WireWriter([]), version, isFlexible);
        MessageShape.Of(message.GetType()).Write(writer, message);
        var written = writer.Pieces().SelectMany(p => p.ToArray()).ToArray();
        Assert.Equal(Convert.ToHexString(body.Span[^written.Length..]), Convert.ToHexString(written));
    }

    [Fact]
    public void A_request_is_read_field_by_field()
    {
        var (_, _, bytes) = GoldenBytes.Read("requests-confluent").First(g => g.Heading == "JoinGroup v5");
        var header = MessageCodec.ReadHeader(bytes, out var rest);
        var join = Assert.IsType<JoinGroupRequest>(MessageCodec.ReadRequest(KafkaApi.Of<JoinGroupRequest>(), header.Version, rest));
        Assert.Equal("confluent", header.ClientId);
        Assert.Equal(
            ("cg", 45_000, 300_000, "", null, "consumer"),
            (join.GroupId, join.SessionTimeoutMs, join.RebalanceTimeoutMs, join.MemberId, join.InstanceId, join.ProtocolType));
        Assert.Equal(["range", "roundrobin"], join.Protocols.Select(p => p.Name));
    }

    [Fact, Tier(Tier.Gate)]
    public void Each_message_goes_through_each_of_its_versions()
    {
        foreach (var api in KafkaApi.All)
        {
            foreach (var type in new[] { api.Request, api.Response })
            {
                for (var version = api.Lowest; version <= api.Highest; version++)
                {
                    var message = Samples.Of(type);
                    var once = Written(api, version, message);
                    var reader = new MessageReader(once, version, api.IsFlexible(version));
                    Assert.Equal(
                        Convert.ToHexString(once), Convert.ToHexString(Written(api, version, MessageShape.Of(type).Read(reader))));
                    Assert.Equal(0, reader.Wire.Left);
                }
            }
        }
    }

    [Theory]
    [InlineData(0, "", -1)]
    [InlineData(1, "", -1)]
    [InlineData(2, "00000007", 7)]
    public void A_TxnOffsetCommit_from_before_members_were_checked_has_no_generation(short version, string epochBytes, int leaderEpoch)
    {
        var body = Convert.FromHexString(
            $"000161 000167 0000000000000005 0002 00000001 000174 00000001 00000003 0000000000000029 {epochBytes} FFFF"
                .Replace(" ", "", StringComparison.Ordinal));

        var read = MessageCodec.ReadRequest(KafkaApi.Of<TxnOffsetCommitRequest>(), version, body);

        Assert.Equivalent(
            new TxnOffsetCommitRequest("a", "g", 5, 2, -1, "", null, [new("t", [new(3, 41, leaderEpoch)])]), read, strict: true);
    }

    [Theory]
    [InlineData(false, "FF")]
    [InlineData(true, "01 02 0F6C6F3E7F0E4C559C4E3D2B1A000001 02 00000003 00 00")]
    public void The_assignment_of_a_heartbeat_response_starts_with_a_byte_that_says_whether_it_is_there(bool isThere, string bytes)
    {
        var assignment = new HeartbeatAssignment([new(new Guid("0f6c6f3e-7f0e-4c55-9c4e-3d2b1a000001"), [3])]);
        var response = new ConsumerGroupHeartbeatResponse(0, KafkaError.None, null, "m", 7, 5_000, isThere ? assignment : null);
        var api = KafkaApi.Of<ConsumerGroupHeartbeatRequest>();

        var body = MessageCodec.WriteBody(api, response);

        Assert.Equal(
            $"00000000 0000 00 026D 00000007 00001388 {bytes} 00".Replace(" ", "", StringComparison.Ordinal),
            Convert.ToHexString(body.Span));
        Assert.Equivalent(response, MessageCodec.ReadAnswer(api, body), strict: true);
    }

    [Theory]
    [InlineData(2, 7, "0000 00000000 00000000")]
    [InlineData(3, -1, "0000 01 00000000 01 00 08 02 0267 0000 0001 00")]
    [InlineData(3, 7, "0000 01 00000000 02 00 08 02 0267 0000 0001 00 01 08 0000000000000007")]
    public void A_tagged_field_is_sent_in_flexible_versions_unless_it_has_its_default(short version, long epoch, string bytes)
    {
        var response = new ApiVersionsResponse(KafkaError.None, [], 0, [new("g", 0, 1)], epoch);

        var written = Written(KafkaApi.Of<ApiVersionsRequest>(), version, response);

        Assert.Equal(bytes.Replace(" ", "", StringComparison.Ordinal), Convert.ToHexString(written));
    }

    [Fact]
    public void Long_records_are_not_copied_into_an_answer()
    {
        var records = new byte[100_000];
        var answer = new FetchResponse(0, KafkaError.None, 0, [new("t", default, [new(0, KafkaError.None, 1, 1, 0, [], -1, records)])]);
        var pieces = MessageCodec.WriteResponse(KafkaApi.Of<FetchRequest>(), 12, 7, answer);
        Assert.Contains(pieces, p => p.Equals(records.AsMemory()));
    }

    private static byte[] Written(KafkaApi api, short version, object message)
    {
        var writer = new MessageWriter(new WireWriter([]), version, api.IsFlexible(version));
        MessageShape.Of(message.GetType()).Write(writer, message);
        return [.. writer.Pieces().SelectMany(p => p.ToArray())];
    }

    private static (KafkaApi Api, short Version) Named(string heading)
    {
        var parts = heading.Split(" v");
        return (KafkaApi.All.Single(a => a.Request.Name == parts[0] + "Request"), short.Parse(parts[1], CultureInfo.InvariantCulture));
    }
}
