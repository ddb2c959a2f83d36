using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>Writes what mirroring decides: the primary's metadata on a secondary, and the start of an epoch on a primary.</summary>
internal sealed class MirroredWriter(
    MetadataStore store,
    TopicInitializer initializer,
    DeletedTopics deletedTopics,
    TopicRestorer restorer,
    AuditTrail audit,
    TopicPolicies policies)
{
    /// <summary>Applies the commands that make <paramref name="own"/> equal to the primary's metadata, and places the new topics.</summary>
    /// <exception cref="ApiException">As <see cref="WriteAsync"/>.</exception>
    public async Task CopyAsync(
        MetadataState own,
        IReadOnlyList<MetadataCommand> commands,
        long version,
        string primary,
        IReadOnlyList<AuthorNote> authors,
        CancellationToken ct)
    {
        var toWrite = await restorer.ReuseLogsAsync(own, deletedTopics.MakeRestorable(commands), ct);
        var notes = authors.ToLookup(note => note.Resource, StringComparer.Ordinal);
        await WriteAsync(toWrite, version, change => AuthorNotes.Find(notes, change, primary));
        if (commands.Any(c => c.ChangesUsers))
        {
            // A repaired secondary lets readers in before it has heard of its primary.
            await store.CopyDefinitionsAsync();
        }

        if (commands.Any(c => c is MirrorTopic))
        {
            initializer.Begin();
        }
    }

    /// <summary>
    /// Many commands take several appends, and none waits for the write of the one before. A failure leaves the first ones.
    /// </summary>
    /// <param name="commands">The commands.</param>
    /// <param name="version">The configuration version under which they were made.</param>
    /// <param name="authorOf">For the audit trail.</param>
    /// <exception cref="ApiException">As a metadata write; or the configuration is no longer of <paramref name="version"/>.</exception>
    public async Task WriteAsync(IEnumerable<MetadataCommand> commands, long version, Func<MetadataChange, Author>? authorOf = null)
    {
        var queued = new List<(IReadOnlyList<MetadataCommand> Batch, MetadataAppend Append)>();
        try
        {
            foreach (var batch in MetadataBatches.Of(commands))
            {
                var write = MetadataWrite.Of(batch) with { MirroredUnder = version, Level = WriteLevel.Queued };
                var append = await store.WriteAsync(write, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                queued.Add((batch, append));
            }
        }
        finally
        {
            foreach (var (batch, append) in queued)
            {
                await store.SettledAsync(append.Durable);
                if (authorOf is not null)
                {
                    Record(MetadataChange.Of(append.Before, batch, append.At, policies.Defaults), authorOf);
                    Record(GroupChanges.OfMirror(append.Before, batch, append.At), authorOf);
                }
            }
        }
    }

    private void Record(IReadOnlyList<MetadataChange> changes, Func<MetadataChange, Author> authorOf)
    {
        foreach (var ofAuthor in changes.GroupBy(authorOf))
        {
            audit.Record([.. ofAuthor], ofAuthor.Key);
        }
    }
}
