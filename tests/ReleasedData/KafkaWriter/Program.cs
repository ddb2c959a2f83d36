#if !WITNESS
using Baton.DevHost.Clusters;
#endif
using Baton.ReleasedData;

if (args is not [var commit, var folder])
{
    Console.Error.WriteLine("usage: KafkaWriter COMMIT FOLDER; ../make.sh calls it");
    return 2;
}

Directory.CreateDirectory(folder);
var data = Path.Combine(folder, "clusters");
var scribe = new Scribe();
#if UNDO
await UndoScenario.WriteAsync(scribe, data);
#elif JOURNAL
await JournalScenario.WriteAsync(scribe, data);
#elif RESTORE
await RestoreScenario.WriteAsync(scribe, data);
#elif TAKE_BACK
await TakeBackScenario.WriteAsync(scribe, data);
#elif FAILOVER
await FailoverScenario.WriteAsync(scribe, data);
#elif IMPORT
await ImportScenario.WriteAsync(scribe, data);
#elif WITNESS
await WitnessScenario.WriteAsync(scribe, data);
#else
await using var machine = await LocalMachine.StartAsync(data, ["a", "b"], keepData: true, CancellationToken.None);
#if MIRRORING
var clusters = await PromotedPair.StartAsync(machine, nodesOfB: 1);
await new PromotionScenario(scribe, clusters[0], clusters[1]).RunAsync();
#else
var clusters = await KafkaPair.StartAsync(machine);
await new KafkaScenario(scribe, clusters[0], clusters[1]).RunAsync();
#endif
#endif
await scribe.WriteAsync(data + ".json", commit);
return 0;
