using Baton.Kafka.Messages;
using Baton.Kafka.Tests.Golden;

namespace Baton.Kafka.Tests.Messages;

public sealed class DamagedMessageProperties
{
    /// <summary>What reading one request of the golden ones' length may allocate.</summary>
    private const long MaxAllocated = 1024 * 1024;

    [Fact, Tier(Tier.Gate)]
    public void A_damaged_request_is_refused_or_read_within_bounds()
    {
        var golden = GoldenBytes.Read(GoldenBytes.RequestFiles).Where(
            g => g.Comment.StartsWith("# request", StringComparison.Ordinal)).Select(g => g.Bytes).ToArray();
        DamagedBytes.AreReadOrRefused(golden, Sampled.Count(20_000, 5_000_000), MaxAllocated, bytes =>
        {
            var header = MessageCodec.ReadHeader(bytes, out var rest);
            var api = KafkaApi.Find(header.ApiKey);
            if (api is null || header.Version < api.Lowest || header.Version > api.Highest)
            {
                return false;
            }

            MessageCodec.ReadRequest(api, header.Version, rest);
            return true;
        });
    }
}
