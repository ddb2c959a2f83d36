using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Pairs.Protection;
using Baton.Storage.Wal;

namespace Baton.Cluster.Tests.Life;

/// <content>The set-up. Its <see cref="Features"/> take effect before the first event, or the life fails.</content>
internal sealed partial class LifeRun
{
    private async Task SetUpAsync()
    {
        await (_pair?.AllowWritesAsync() ?? Task.CompletedTask);
        await _history.SetUpAsync();
        await (_archive?.SetUpAsync() ?? Task.CompletedTask);
        await (_pair?.SetUpAsync() ?? Task.CompletedTask);
        await UntilHealthyAsync();
        await _topics.SetUpAsync();
        await Task.WhenAll(_staticMembers.SetUpAsync(), _rights.SetUpAsync(), Quotas.SetUpAsync(_ledger.Acknowledging));
        _applications.Start();
        _promotionReaders.Start();
        await UntilStoredAsync(Features.Pages, _cluster.Regions, Topics.Payments, manifest => manifest.HasPages);
        await UntilStoredAsync(Features.Compaction, _cluster.Regions, Topics.Balances, manifest => manifest.Compacted is not null);
        if (_plan.SetUp.HasFlag(Features.Restore))
        {
            _waitingFor = "the restore of the set-up";
            Assert.True(await _topics.ChangeAsync(EventKind.RestoreTopic, Topics.Compacted));
            await (_archive?.RestoreAsync() ?? Task.CompletedTask);
        }

        await CheckAsync();
        await UntilStoredAsync(Features.Since, _cluster.Regions.Skip(1), Archive.Partial, manifest => manifest.Start.IsPartial);
        if (_plan.SetUp.HasFlag(Features.ChosenTopics))
        {
            await _cluster.EventuallyAsync("the chosen topics are safe", async () =>
                (await _cluster.B.Client.MirrorAsync()).SyncTopics is { Topics: [_, ..] chosen }
                && chosen.All(topic => topic.Protection == TopicProtection.Safe));
        }
    }

    private async Task UntilStoredAsync(Features feature, IEnumerable<Region> regions, string topic, Func<WalManifest, bool> shows)
    {
        foreach (var region in _plan.SetUp.HasFlag(feature) ? regions : [])
        {
            _waitingFor = $"the manifest of {topic} at {region} to show the feature {feature}";
            while (History.ManifestOf(region, topic) is not { } manifest || !shows(manifest))
            {
                // The transactions fill segments, and give compaction keys to replace.
                await _applications.Payments.CommitInPartsAsync(Topics.Payments, TimeSpan.Zero, commitAfter: TimeSpan.FromSeconds(1));
            }
        }
    }
}
