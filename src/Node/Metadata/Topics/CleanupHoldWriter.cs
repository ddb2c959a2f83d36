using Baton.Core.Metadata;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>Gives each topic that a release up to 0.2.0 has stored its <see cref="CleanupHold"/>.</summary>
internal sealed class CleanupHoldWriter(MetadataStore store, MetadataLog log)
{
    /// <summary>Writes nothing unless a hold is missing. A secondary gets the holds from its primary.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        if (log.Log.Storage.Manifest is not { HoldsCleanup: true, UpgradedAt: { } upgradedAt })
        {
            return;
        }

        while (store.CheckRole() is null && CleanupHold.Missing(store.Cached, upgradedAt).Any())
        {
            var holds = MetadataWrite.Decided(head => MetadataBatches.Of(CleanupHold.Missing(head, upgradedAt)).FirstOrDefault() ?? []);
            await store.WriteAsync(holds with { Level = WriteLevel.Durable }, ct);
        }
    }
}
