using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;
using static Baton.ReleasedData.ImportingPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of 28618c5a: cluster b, its secondary a, and the source c of its import.</summary>
public sealed class ReleasedImportingPair() : ReleasedPair("28618c5a", FirstPort + 4)
{
    private LocalMachine? _machine;

    public IReadOnlyList<SentBatch> Producers => Fact<List<SentBatch>>(ProducersFact);

    public IReadOnlyList<SentBatch> ProducersOfDeleted => Fact<List<SentBatch>>(ProducersOfDeletedFact);

    public IReadOnlyList<SentBatch> ProducersBeforeRename => Fact<List<SentBatch>>(ProducersBeforeRenameFact);

    public IReadOnlyList<MixedGroup> Groups => Fact<List<MixedGroup>>(GroupsFact);

    /// <summary>The comparison of the recorded responses with today's. It ran before any test changed the metadata.</summary>
    public Task MetadataComparison { get; private set; } = null!;

    protected override IReadOnlyList<string> ClusterIds => ImportingPair.ClusterIds;

    /// <summary>Starts c, which only one test needs.</summary>
    public Task<LocalCluster> StartSourceAsync() => ImportingPair.StartSourceAsync(_machine!);

    /// <summary>Runs <paramref name="test"/> while a is the primary.</summary>
    public async Task SwitchedOverAsync(Func<Task> test)
    {
        await Mirroring.EqualAsync(B, default);
        await Mirroring.SwitchOverAsync(B, A, default);
        try
        {
            await test();
        }
        finally
        {
            await Mirroring.SwitchOverAsync(A, B, default);
        }
    }

    /// <summary>Runs today's <c>baton import</c> from <paramref name="source"/> into b. It must succeed.</summary>
    public async Task ImportAsync(LocalCluster source, params string[] arguments)
    {
        var someone = new Operator(Folder, B.Secrets.FunctionKey, B.Secrets.ClientSecret);
        someone.Environment["BATON_FUNCTION_KEY"] = B.Secrets.FunctionKey;
        someone.Environment["BATON_CLIENT_SECRET"] = B.Secrets.ClientSecret;
        await RunAsync("connect", "--url", $"{B.ControlPlane}", "--gateway", $"{B.Gateway}");
        await RunAsync(["import", .. arguments, "--bootstrap-server", $"{source.Kafka}"]);

        async Task RunAsync(params string[] line)
        {
            var run = await someone.RunAsync(line);
            Assert.True(run.ExitCode == 0, $"baton {string.Join(' ', line)} exited with {run.ExitCode}: {run.Output}{run.Error}");
        }
    }

    protected override async Task<LocalCluster[]> StartAsync(LocalMachine machine)
    {
        _machine = machine;
        var clusters = await StartPairAsync(machine, nodesOfB: 2);
        MetadataComparison = ReleasedArchive.AssertResponsesAsync(Manifest, "metadata", clusters[0], clusters[1]);
        await MetadataComparison.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return clusters;
    }
}
