using Baton.Core.Promotion;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>The pair that 799176bb left after one automatic promotion has another, on a copy of the data of its own.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ReleasedPairPromotionTests : IAsyncLifetime
{
    private readonly ReleasedPairWithWitness _pair = new();

    public ValueTask InitializeAsync() => _pair.InitializeAsync();

    public ValueTask DisposeAsync() => _pair.DisposeAsync();

    [Fact, Tier(Tier.Nightly)]
    public async Task The_secondary_promotes_itself_without_loss_and_the_former_primary_returns_as_its_secondary()
    {
        var (a, b) = (_pair.A, _pair.B);
        await Mirroring.ProtectedAsync(b, a, default);

        await b.KillEverythingAsync();
        await Mirroring.AloneAsync(a, default);

        Assert.Equal(PromotionMode.Lossless, (await a.MirrorAsync()).Cut?.Mode);
        await _pair.AssertRecordsAsync(a);
        await _pair.AssertProducersContinueAsync(a);
        Assert.Equivalent(_pair.Member.Owned, (await _pair.Member.HeartbeatAsync(a)).Owned, strict: true);

        await Mirroring.RestartAsync(b, default);
        await Mirroring.ProtectedAsync(a, b, default);
        var last = await (await RawProducer.InitAsync(a)).SendNextAsync(a, "new, under RPO 0");
        await MirrorClient.UntilAsync(
            "b serves the last message", async () => (await b.ReadAsync("orders-0"))[^1] == $"{last.Offset + 1}:{last.Value}");
        Assert.Equal(await a.ReadAsync("orders-0"), await b.ReadAsync("orders-0"));
    }
}
