using System.CommandLine;
using Baton.Bench.Bill;
using Baton.Bench.Cost;
using Baton.Bench.Failover;
using Baton.Bench.Features;
using Baton.Bench.Flapping;
using Baton.Bench.Idle;
using Baton.Bench.Kafka;
using Baton.Bench.Metadata;
using Baton.Bench.Node;
using Baton.Bench.Overload;
using Baton.Bench.Pair;
using Baton.Bench.Partitions;
using Baton.Bench.Promotion;
using Baton.Bench.Recovery;
using Baton.Bench.Replicas;
using Baton.Bench.Scale;
using Baton.Bench.Wal;
using Spectre.Console;

if (Console.IsOutputRedirected)
{
    AnsiConsole.Profile.Width = 160;
}

// Azurite would stop answering in the midst of a run that lasts for ten minutes: see its launcher.
Environment.SetEnvironmentVariable("AZURITE_COLLECTION_MINUTES", "1440");

var root = new RootCommand("Measures Baton on this machine against raw calls in the same run. Storage is Azurite, in memory.");
root.Subcommands.Add(WalBench.Command());
root.Subcommands.Add(KilledWritersProof.Command());
root.Subcommands.Add(NodeLoadBench.Command());
root.Subcommands.Add(ReplicaBench.Command());
root.Subcommands.Add(PromotionBench.Command());
root.Subcommands.Add(PairBench.Command());
root.Subcommands.Add(FailoverBench.Command());
root.Subcommands.Add(FlappingBench.Command());
root.Subcommands.Add(OverloadBench.Command());
root.Subcommands.Add(RecoveryBench.Command());
root.Subcommands.Add(MetadataBench.Command());
root.Subcommands.Add(MetadataKilledProof.Command());
root.Subcommands.Add(LeadershipBench.Command());
root.Subcommands.Add(RebalanceBench.Command());
root.Subcommands.Add(IdleBench.Command());
root.Subcommands.Add(CostBench.Command());
root.Subcommands.Add(BareRelay.Command());
root.Subcommands.Add(LoopsBench.Command());
root.Subcommands.Add(BillCommand.Command());
root.Subcommands.Add(ScaleBench.Command());
root.Subcommands.Add(KafkaBench.Command());
root.Subcommands.Add(CompactionBench.Command());
root.Subcommands.Add(FeaturesBench.Command());
root.Subcommands.Add(TransactionsBench.Command());
return await root.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromSeconds(30) });
