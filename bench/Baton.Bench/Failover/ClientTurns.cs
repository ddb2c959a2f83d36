using System.Globalization;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Checks;
using Baton.DevHost.Chaos.Clients;
using Baton.DevHost.Chaos.Load;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>
/// Clients that load a cluster in turns, and write nothing while something else is measured. Each turn has writers of its own; the readers
/// follow the channels all the time.
/// </summary>
internal sealed class ClientTurns : IAsyncDisposable
{
    /// <summary>Writers of single messages: two for each channel.</summary>
    private const int WritersEach = 2;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private readonly LocalCluster _cluster;
    private readonly ClientLoadOptions _options;
    private readonly CancellationToken _cancellationToken;
    private readonly List<ClientLoad> _loads = [];

    private ClientTurns(LocalCluster cluster, ClientLoadOptions options, CancellationToken cancellationToken)
    {
        _cluster = cluster;
        _options = options;
        _cancellationToken = cancellationToken;
        _loads.Add(ClientLoad.Start(cluster, options with { Producers = 0, Plain = 0, Transactions = 0 }, cancellationToken));
    }

    /// <summary>The clients whose turn it is, or was last.</summary>
    public ClientLoad Now => _loads[^1];

    /// <summary>Starts the readers.</summary>
    public static ClientTurns Start(LocalCluster cluster, int seed, int longestPauseMs, CancellationToken cancellationToken) => new(
        cluster,
        new ClientLoadOptions { Name = "bench", Seed = seed, LongestPauseMs = longestPauseMs, Producers = 1, Plain = WritersEach - 1 },
        cancellationToken);

    /// <summary>Starts the writers of a turn, and waits until each has been answered some times.</summary>
    public Task BeginAsync()
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{_options.Name}{_loads.Count}");
        var options = _options with { Name = name, Seed = _options.Seed + _loads.Count, Readers = 0 };
        _loads.Add(ClientLoad.Start(_cluster, options, _cancellationToken));
        return Now.MoreAsync(20, Patience, _cancellationToken);
    }

    /// <summary>Ends the turn, when what is under way has been answered.</summary>
    public Task RestAsync() => Now.FinishAsync(Patience);

    /// <summary>Reads every channel back, compares it with what the clients of all turns know, and reports what is wrong.</summary>
    /// <param name="budgets">Gets a row for the errors that clients saw, and one for what is not as they were told.</param>
    /// <param name="where">Ends the rows' names.</param>
    /// <param name="say">Hears of single findings.</param>
    public async Task ReportAsync(Budgets budgets, string where, Action<string> say)
    {
        await _loads[0].FinishAsync(Patience);
        var known = new Recorder();
        foreach (var recorder in _loads.Select(l => l.Recorder))
        {
            recorder.Messages.ToList().ForEach(known.Add);
            recorder.Transactions.ToList().ForEach(known.Add);
            recorder.Errors.ToList().ForEach(known.AddError);
        }

        var visible = await TwoClusters.VisibleAsync(_cluster, _cancellationToken);
        var missing = visible.SelectMany(c => AcknowledgedCheck.Check(known, c.Key, c.Value));
        List<string> wrong = [.. missing, .. visible.SelectMany(c => OrderCheck.Check(known, c.Key, c.Value))];
        foreach (var finding in known.Errors.Select(e => $"client error: {e}").Concat(wrong).Take(20))
        {
            say(finding);
        }

        var sent = $"{known.Messages.Count} writes and {known.Transactions.Count} transactions";
        budgets.AddCount($"client errors, over {sent}{where}", known.Errors.Count, 0);
        budgets.AddCount($"acknowledged writes lost, duplicated, misplaced or out of order{where}", wrong.Count, 0);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_loads.Select(l => l.DisposeAsync().AsTask()));
}
