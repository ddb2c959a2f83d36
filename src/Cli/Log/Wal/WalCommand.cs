using System.CommandLine;

namespace Baton.Cli.Log.Wal;

/// <summary><c>wal</c>: everything about the logs themselves, read straight from the storage account. Nothing is written.</summary>
internal static class WalCommand
{
    private const string Notes = """
        The commands need no running node, and include records that are still in a journal. They take the
        first account of these: --connection-string, or --blob-uri and --table-uri; the local cluster that
        --cluster names; the Storage__ variables; the default cluster, if it is local. A local cluster must
        be running.
        """;

    public static Command Create()
    {
        var command = new Command(
            "wal", "Read the logs directly from the storage account, or from the emulator of a connected local cluster. Changes nothing.");
        foreach (var child in new[] { VerifyCommand.Create(), DumpCommand.Create(), HistoryCommand.Create() })
        {
            StorageArguments.AddTo(child);
            command.Subcommands.Add(child);
        }

        return command.WithNotes(Notes);
    }
}
