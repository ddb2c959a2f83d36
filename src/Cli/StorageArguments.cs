using System.CommandLine;
using Baton.Core.Settings;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Cli;

/// <summary>Which storage account to look at: options, or the settings that Baton's programs take from the environment.</summary>
internal static class StorageArguments
{
    private static readonly Option<string?> ConnectionString = new("--connection-string")
    {
        Description = "The storage account's connection string. Prefer the environment variable Storage__ConnectionString: "
            + "other users can read a command line, and the shell keeps it in its history.",
    };

    private static readonly Option<string?> BlobUri = new("--blob-uri") { Description = "Blob endpoint, with this machine's Entra identity. Or Storage__BlobServiceUri." };
    private static readonly Option<string?> TableUri = new("--table-uri") { Description = "Table endpoint, with this machine's Entra identity. Or Storage__TableServiceUri." };

    /// <summary>Adds the options to a command.</summary>
    public static void AddTo(Command command)
    {
        command.Options.Add(ConnectionString);
        command.Options.Add(BlobUri);
        command.Options.Add(TableUri);
    }

    /// <summary>Opens the account for reading. No call is made.</summary>
    /// <exception cref="CannotLookException">Nothing names an account, or what does makes no sense.</exception>
    public static WalVerifier Open(ParseResult parsed)
    {
        var given = new StorageOptions
        {
            ConnectionString = parsed.GetValue(ConnectionString)?.Trim(),
            BlobServiceUri = Address(BlobUri.Name, parsed.GetValue(BlobUri)),
            TableServiceUri = Address(TableUri.Name, parsed.GetValue(TableUri)),
        };
        var options = given is { ConnectionString: null, BlobServiceUri: null, TableServiceUri: null } ? FromEnvironment() : given;
        try
        {
            // A person waits: tell soon, where a service would go on trying.
            var storage = BatonStorage.Open(options, retryTokenFailures: false);
            return new WalVerifier(storage, new WalOptions { MaxAttempts = 3 }, Machine.Time);
        }
        catch (InvalidOperationException failure)
        {
            throw new CannotLookException(failure.Message, "Set Storage__ConnectionString in the environment, or give --blob-uri and --table-uri.");
        }
    }

    private static StorageOptions FromEnvironment() => new()
    {
        ConnectionString = Variable("Storage__ConnectionString"),
        BlobServiceUri = Address("Storage__BlobServiceUri", Variable("Storage__BlobServiceUri")),
        TableServiceUri = Address("Storage__TableServiceUri", Variable("Storage__TableServiceUri")),
        ClientId = Variable("Storage__ClientId"),
    };

    // What comes from a file has a line break behind it.
    private static string? Variable(string name) =>
        Machine.Variable(name)?.Trim() is { Length: > 0 } value ? value : null;

    private static Uri? Address(string name, string? text) => text is null
        ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var address) ? address
        : throw new CannotLookException(
            SettingText.Line(name, text, "not a valid URL."), "An endpoint looks like https://<account>.blob.core.windows.net.");
}
