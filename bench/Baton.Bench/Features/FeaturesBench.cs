using System.CommandLine;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Features;

/// <summary>The conditions and the data of a run.</summary>
internal sealed record FeaturePlan(Conditions Conditions, int Messages, int MessageBytes, int Partitions, int Topics);

/// <summary>How long each feature takes through the CLI, Kafka and HTTP, beside kcat in the same run.</summary>
internal static class FeaturesBench
{
    private const long MaxBytes = 1_000_000_000;

    public static Command Command()
    {
        var messages = WholeNumber.Option("--messages", "Messages that each feature works on", 1_000, 10_000_000, () => 200_000);
        var bytes = WholeNumber.Option("--bytes", "Bytes of a message", 10, 100_000, () => 1_000);
        var partitions = WholeNumber.Option("--partitions", "Partitions of their topic", 1, 1_000, () => 6);
        var topics = WholeNumber.Option("--topics", "Topics that the last steps create", 1, 1_000, () => 1_000);
        var command = new Command("features", "The seconds that each feature takes, beside kcat, which must be on the PATH.")
        {
            messages, bytes, partitions, topics,
        };
        command.Validators.Add(given =>
        {
            if (given.Children.All(child => !child.Errors.Any()) && (long)given.GetValue(messages) * given.GetValue(bytes) > MaxBytes)
            {
                given.AddError("--messages times --bytes is above 1 GB, and Azurite keeps many copies in memory: lower one of them.");
            }
        });
        var conditions = ConditionsOptions.AddTo(command, isPaced: true);
        command.SetAction((parsed, ct) => RunAsync(
            new FeaturePlan(
                conditions.Read(parsed).Paced(),
                parsed.GetValue(messages),
                parsed.GetValue(bytes),
                parsed.GetValue(partitions),
                parsed.GetValue(topics)),
            ct));
        return command;
    }

    private static async Task<int> RunAsync(FeaturePlan plan, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        Console.WriteLine($"{plan.Messages} messages of {plan.MessageBytes} bytes. After a failure the logs stay in {folder}.");
        await using (var machine = await LocalMachine.StartAsync(folder, ["a", "b", "c"], keepData: false, plan.Conditions.Storage, ct))
        {
            await new FeatureRun(plan, machine, folder, ct).RunAsync();
        }

        Console.WriteLine($"{plan.Conditions}, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
        Directory.Delete(folder, recursive: true);
        return 0;
    }
}
