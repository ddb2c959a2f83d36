using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Settings;
using Baton.Storage;

namespace Baton.Cli;

/// <summary>Which storage account to read: that of the options, of the environment, or of a connected local cluster.</summary>
internal static class StorageArguments
{
    private const string Advice = "Give --blob-uri and --table-uri: a deployment has them as BATON_BLOB_URL and BATON_TABLE_URL. "
        + "For an account that accepts keys, set Storage__ConnectionString in the environment.";

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(10);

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
        command.Options.Add(NamedCluster.Option);
        command.Options.Add(ConnectionString);
        command.Options.Add(BlobUri);
        command.Options.Add(TableUri);
    }

    /// <summary>Opens the account. The options win, then a local cluster given by <c>--cluster</c>, then the environment.</summary>
    /// <exception cref="CannotLookException">Nothing names an account, or what does makes no sense.</exception>
    public static async Task<BatonStorage> OpenAsync(ParseResult parsed, CancellationToken ct)
    {
        var given = new StorageOptions
        {
            ConnectionString = parsed.GetValue(ConnectionString)?.Trim(),
            BlobServiceUri = Address(BlobUri.Name, parsed.GetValue(BlobUri)),
            TableServiceUri = Address(TableUri.Name, parsed.GetValue(TableUri)),
        };
        var options = IsGiven(given) ? given : await FindAsync(parsed, ct);
        try
        {
            return BatonStorage.Open(options, retryTokenFailures: false);
        }
        catch (InvalidOperationException failure)
        {
            throw new CannotLookException(failure.Message, Advice);
        }
    }

    private static bool IsGiven(StorageOptions options) =>
        options is not { ConnectionString: null, BlobServiceUri: null, TableServiceUri: null };

    private static async Task<StorageOptions> FindAsync(ParseResult parsed, CancellationToken ct)
    {
        var environment = FromEnvironment();
        if (IsGiven(environment) && parsed.GetValue(NamedCluster.Option) is null)
        {
            return environment;
        }

        var cluster = Connected(parsed);
        if (LocalData.Of(cluster.Profile.SecretsFile) is not { } local)
        {
            return IsGiven(environment) ? environment : throw new CannotLookException(
                $"No storage account is given, and the cluster at {cluster.Profile.ControlPlane ?? cluster.Profile.Gateway} "
                + "is not one of `baton local`.",
                Advice);
        }

        // A cluster that was killed has left its addresses behind.
        using var api = new ClusterApi(cluster);
        var running = local.ReadAddresses();
        using var response = running is null ? null : await api.ProbeAsync(running.BlobEndpoint, ProbeTimeout, ct);
        return response is not null ? new StorageOptions { ConnectionString = running!.StorageConnectionString }
            : throw new CannotLookException(
                Printable.Plain($"The storage emulator of local cluster {local.ClusterId} is not running."),
                Printable.Plain($"Start the cluster, and try again: baton local --data {local.Folder} --cluster {local.ClusterId}"));
    }

    private static NamedCluster Connected(ParseResult parsed)
    {
        try
        {
            return NamedCluster.Of(parsed);
        }
        catch (CannotLookException e)
        {
            throw new CannotLookException($"No storage account is given. {Advice}", $"Or use a local cluster. {e.Message} {e.Advice}");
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
