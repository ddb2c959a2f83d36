using System.CommandLine;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Cli.Wal;

/// <summary><c>wal</c>: everything about the logs themselves, read straight from the storage account. Nothing is written.</summary>
internal static class WalCommand
{
    public static Command Create()
    {
        var command = new Command(
            "wal", "Inspect channel logs directly in the storage account. Read-only; the cluster need not be running.");
        foreach (var child in new[] { VerifyCommand.Create(), DumpCommand.Create(), HistoryCommand.Create() })
        {
            StorageArguments.AddTo(child);
            command.Subcommands.Add(child);
        }

        return command;
    }

    /// <summary>The manifest of a channel whose whole log is about to be scanned, its journalled end included.</summary>
    /// <exception cref="CannotLookException">There is no such channel.</exception>
    public static async Task<WalManifest> WholeLogAsync(WalVerifier verifier, string channel, CancellationToken cancellationToken) =>
        (await verifier.ReadJournalsAsync([await ManifestAsync(verifier, channel, cancellationToken)], cancellationToken))[0];

    /// <summary>The manifest of a channel.</summary>
    /// <exception cref="CannotLookException">There is no such channel.</exception>
    public static async Task<WalManifest> ManifestAsync(WalVerifier verifier, string channel, CancellationToken cancellationToken)
    {
        if (!ChannelName.IsValid(channel))
        {
            throw new CannotLookException(
                $"Invalid channel name. {ChannelName.Rule}.", "`baton wal verify` without a name lists all channels.");
        }

        return await verifier.ReadManifestAsync(channel, cancellationToken)
            ?? throw new CannotLookException($"Channel '{channel}' has no log in this account.", "`baton wal verify` without a name lists all channels; check the name and the account.");
    }
}
