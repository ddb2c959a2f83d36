using System.CommandLine;
using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Log.Import;

/// <summary>Both clusters of an import, and the topics that the command line selects.</summary>
internal sealed record ImportSession(Asked Asked, TopicFilter Filter, SourceCluster Source, ImportTarget Target, CallRetries Retries)
{
    /// <summary>How long a command that is meant to end waits for a cluster.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromMinutes(2);

    public static Option<string?> BootstrapServer { get; } = new("--bootstrap-server")
    {
        Description = "The source's brokers, as HOST:PORT with commas. Default: bootstrap.servers of --command-config.",
        HelpName = "servers",
    };

    public static Option<string?> CommandConfig { get; } = new("--command-config")
    {
        Description = "A client.properties file with the source's TLS and SASL settings.",
        HelpName = "file",
    };

    public static Option<string[]> Include { get; } = new("--include")
    {
        Description = "Only topics that match this pattern, such as 'orders*'. May be repeated. Default: all but internal topics.",
        HelpName = "pattern",
    };

    public static Option<string[]> Exclude { get; } = new("--exclude")
    {
        Description = "Leave out topics that match this pattern. May be repeated.",
        HelpName = "pattern",
    };

    public static Option<bool> DryRun { get; } = new("--dry-run") { Description = "Show what would be done, and change nothing." };

    /// <summary>The command takes the steps of a real run, and checks each write instead of making it.</summary>
    public bool IsDryRun => Asked.Parsed.GetValue(DryRun);

    /// <summary>Makes a command that connects to both clusters. An address or a secret that is wrong fails it at once.</summary>
    public static Command Command(
        string name, string description, Func<ImportSession, CancellationToken, Task<int>> runAsync, params Option[] options) =>
        ClusterCommand.Create(
            name,
            description,
            (asked, ct) => RunAsync(asked, runAsync, ct),
            [BootstrapServer, CommandConfig, Include, Exclude, .. options]);

    public static TopicFilter FilterOf(Asked asked)
    {
        var include = asked.Parsed.GetValue(Include) is { Length: > 0 } given ? given : TopicFilter.All.Include;
        var filter = new TopicFilter(include, asked.Parsed.GetValue(Exclude) ?? []);

        // Each pattern is checked alone: the limit on their number is for a filter that is stored.
        var error = filter.Include.Concat(filter.Exclude).Select(p => new TopicFilter([p], []).Check()).FirstOrDefault(e => e is not null);
        return error is null ? filter : throw new CannotLookException(Printable.Plain($"Invalid {error.Detail}."), "See --help.");
    }

    /// <summary>Calls the source, with retries.</summary>
    public Task<T> ReadAsync<T>(Func<SourceCluster, CancellationToken, Task<T>> callAsync, CancellationToken ct) =>
        Retries.RunAsync(end => callAsync(Source, end), ct);

    /// <summary>The offsets of those of the source's partitions that still exist.</summary>
    public async Task<Dictionary<SourcePartition, SourceBounds>> BoundsAsync(
        IReadOnlyCollection<SourcePartition> partitions, CancellationToken ct)
    {
        if (partitions.Count == 0)
        {
            return [];
        }

        // In this order, because each only grows: a last stable offset below an earlier high watermark proves an open transaction.
        var starts = await ReadAsync((source, end) => source.ListOffsetsAsync(partitions, LogPosition.Start, end), ct);
        var ends = await ReadAsync((source, end) => source.ListOffsetsAsync(partitions, LogPosition.HighWatermark, end), ct);
        var stable = await ReadAsync((source, end) => source.ListOffsetsAsync(partitions, LogPosition.LastStable, end), ct);
        return partitions.Where(p => starts.ContainsKey(p) && stable.ContainsKey(p) && ends.ContainsKey(p))
            .ToDictionary(p => p, p => new SourceBounds(starts[p], Math.Max(starts[p], stable[p]), Math.Max(stable[p], ends[p])));
    }

    // No ACL allows writing at given offsets. Without this check the command would first create its topics.
    private static async Task RequireSuperuserAsync(Asked asked, CancellationToken ct)
    {
        if (asked.Cluster.Cluster.Profile.Login is not null && PrimaryCommands.PathOf(asked.Parsed) is "import" or "import cutover"
            && !(await asked.Cluster.GatewayAsync(MetadataRoutes.ReadLogin, ct)).IsSuperuser)
        {
            throw new RefusedException("only a superuser may import. Log in with a superuser's token, or run `baton connect`.");
        }
    }

    private static async Task<int> RunAsync(Asked asked, Func<ImportSession, CancellationToken, Task<int>> runAsync, CancellationToken ct)
    {
        var filter = FilterOf(asked);
        using var properties = ClientProperties.Load(asked.Parsed.GetValue(CommandConfig));
        var servers = asked.Parsed.GetValue(BootstrapServer) ?? properties.BootstrapServers
            ?? throw new CannotLookException(
                "The source is not named.",
                "Give --bootstrap-server HOST:PORT, or --command-config with a file that has bootstrap.servers.");
        await RequireSuperuserAsync(asked, ct);
        var retries = new CallRetries(Timeout);
        var target = await ImportTarget.ConnectAsync(asked.Cluster, retries, ct);
        await using var source = await SourceCluster.ConnectAsync(servers, properties, ct);
        try
        {
            return await runAsync(new ImportSession(asked, filter, source, target, retries), ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            throw new CannotLookException("Interrupted.", "Run the same command again to continue.");
        }
    }
}

/// <summary>A source partition's log start offset, last stable offset and high watermark.</summary>
internal sealed record SourceBounds(long Start, long Stable, long End);
