using System.CommandLine;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Settings;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;

namespace Baton.Cli.Log.Wal;

/// <summary>The logs in a storage account, by the names that people use.</summary>
/// <param name="Verifier">Reads them.</param>
/// <param name="Channels">The stored names of all of them.</param>
/// <param name="Names">Their Kafka names.</param>
internal sealed record StoredLogs(WalVerifier Verifier, IReadOnlyList<string> Channels, PartitionNames Names)
{
    /// <summary>Lists the logs of the account that the command line names.</summary>
    /// <exception cref="CannotLookException">It names none.</exception>
    public static async Task<StoredLogs> OpenAsync(ParseResult parsed, CancellationToken ct)
    {
        var storage = await StorageArguments.OpenAsync(parsed, ct);
        var verifier = VerifierOf(storage);
        var channels = await verifier.ListChannelsAsync(ct);

        // A verifier remembers the journals that it has read last, so the metadata gets its own.
        var names = channels.Any(PartitionChannels.MayBePartition)
            ? await StoredNames.ReadAsync(VerifierOf(storage), ct)
            : PartitionNames.None;
        if (names.Failure is not null)
        {
            await ExitCode.SayAsync(Printable.Plain($"Partitions are shown by their stored names. {names.Failure}"));
        }

        return new(verifier, channels, names);
    }

    /// <summary>What to call a log. One that the metadata has forgotten keeps its stored name: a newer topic may have the other.</summary>
    public string NameOf(string channel) => Names.IsPartition(channel) ? Names.Of(channel) : channel;

    /// <summary>The manifest of a log that is about to be scanned, its journalled end included.</summary>
    /// <exception cref="CannotLookException">There is no such log.</exception>
    public async Task<WalManifest> WholeLogAsync(string typed, CancellationToken ct) =>
        (await Verifier.ReadJournalsAsync([await ManifestAsync(Resolve(typed), ct)], ct))[0];

    /// <summary>The manifest of the log with this stored name.</summary>
    /// <exception cref="CannotLookException">It has been deleted meanwhile.</exception>
    public async Task<WalManifest> ManifestAsync(string channel, CancellationToken ct) =>
        await Verifier.ReadManifestAsync(channel, ct) ?? throw NoLog(NameOf(channel), "");

    /// <summary>The stored name of a partition such as <c>Orders-0</c>, or of a channel.</summary>
    /// <exception cref="CannotLookException">There is no such log, or it is not known which is meant.</exception>
    public string Resolve(string typed)
    {
        try
        {
            return Names.Resolve(typed, Channels);
        }
        catch (RefusedException e)
        {
            var partition = Names.FindChannel($"{typed}-0") is null ? typed : $"{typed}-0";
            throw Names.Failure is null
                ? NoLog(typed, Spelling.DidYouMean(partition, Channels.Select(NameOf)))
                : new CannotLookException("The log was not found:", e.Message);
        }
    }

    // A person waits: tell soon, where a service would go on trying.
    private static WalVerifier VerifierOf(BatonStorage storage) => new(storage, new WalOptions { MaxAttempts = 3 }, Machine.Time);

    private static CannotLookException NoLog(string name, string suggestion) => new(
        Printable.Plain($"Partition or channel '{name}' has no log in this account.{suggestion}"),
        "`baton wal verify` without a name lists them all.");
}
