using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Restore;

namespace Baton.Cluster.Tests.Restore;

/// <summary>
/// Random restores, undos, cancellations and pasted commands, with kills and promotions during them. After each, the counter is exact, or
/// the command had warned of that. A group with the clients' defaults, whose topic also grows, misses nothing.
/// <c>BATON_SEED</c> chooses other sequences.
/// </summary>
public sealed class RestoreSequenceTests
{
    private const int Sequences = 8;
    private const int Steps = 14;

    /// <summary>What a command must have said if it tears the application.</summary>
    private static readonly string[] Warnings = ["skip input, or process it twice", "will be there twice, or be missing", "may disagree"];

    private static readonly string[] Sets =
    [
        "in log out", "log out --group app", "log out --group app", "in log out --group app",
        "log out", "log", "in", "out --group app", "in log",
    ];

    public static TheoryData<int> Numbers { get; } = [.. Enumerable.Range(0, Sampled.Count(1, all: Sequences))];

    [Theory]
    [MemberData(nameof(Numbers))]
    public Task After_any_command_the_counter_is_exact_unless_the_command_had_warned(int number)
    {
        var seed = (Seeds.First * Sequences) + number;
        return Pair.RunAsync(Pair.Plan with { Nodes = 2, Seed = seed, Timeout = TimeSpan.FromHours(1) }, async pair =>
        {
            var (app, at) = await Counter.CreateAsync(pair.Cluster);
            var reader = new DefaultGroup("reader", "out");
            await reader.BeginAsync(app.NewClient(), feed: () => app.FeedAndRunAsync(1));
            var sequence = new Sequence(pair, app, reader, new Random(seed), at);
            for (var step = 0; step < Steps; step++)
            {
                await sequence.StepAsync();
            }

            Assert.Empty(await reader.FindMissedAsync(app.NewClient()));

            // Refused commands alone would keep the counter exact too.
            var done = (await app.RestoresAsync()).Where(restore => restore.State == RestoreState.Done).ToList();
            Assert.Contains(done, restore => restore.Undoes is null);
            Assert.Contains(done, restore => restore.Undoes is not null);
        });
    }

    private sealed class Sequence(Pair pair, Counter app, DefaultGroup reader, Random random, string firstMark)
    {
        private readonly TestCluster _cluster = pair.Cluster;
        private readonly Random _readerRandom = pair.Cluster.Streams.Next("reader");

        /// <summary>Times at which the counter was exact.</summary>
        private readonly List<string> _marks = [firstMark];

        private readonly List<string> _printed = [];
        private readonly List<string> _history = [];

        public async Task StepAsync()
        {
            var command = await ChooseAsync();
            await pair.UntilEqualAsync();
            var output = await RunWithFaultAsync(command);
            await UntilNoneRunsAsync();
            var state = await app.StateAsync();
            _history.Add($"$ baton {command}\n{output}\n=> {state}");
            if (!state.IsExact)
            {
                Assert.True(Warnings.Any(output.Contains), $"No warning:\n{string.Join('\n', _history)}");
                await MendAsync();
            }

            _printed.AddRange(Counter.CommandsIn(output));
            _printed.AddRange(Counter.CommandsIn(await _cluster.Operator.InsistAsync($"timeline --last 6 -c {pair.Primary}")));
            if (random.Next(2) == 0)
            {
                await app.FeedAndRunAsync(random.Next(1, 4));
                Assert.True((await app.StateAsync()).IsExact, string.Join('\n', _history));
                _marks.Add(await app.MarkAsync());
            }

            await StepReaderAsync();
        }

        /// <summary>The group is stopped for some steps, and is a member during others.</summary>
        private async Task StepReaderAsync()
        {
            var client = app.NewClient();
            if (_readerRandom.Next(4) == 0)
            {
                await reader.GrowAsync(client);
            }

            await reader.FeedAsync(client, firstPartition: 1);
            if (_readerRandom.Next(2) == 0)
            {
                var missed = await reader.FindMissedAsync(client, leaves: _readerRandom.Next(2) == 0);
                Assert.True(missed.Count == 0, $"The reader has missed {string.Join(", ", missed)}:\n{string.Join('\n', _history)}");
            }

            client.Process.Kill();
        }

        private T Any<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

        private async Task<string> ChooseAsync()
        {
            var ids = (await app.RestoresAsync()).TakeLast(3).Select(restore => restore.Id).ToList();
            return random.Next(10) switch
            {
                < 3 when _printed.Count > 0 => Any(_printed.TakeLast(12).ToList()).Split(" -c ")[0].Split(" --cluster ")[0],
                < 5 when ids.Count > 0 => $"topics restore --undo {Any(ids)}",
                _ => $"topics restore {Any(Sets)} --at {Any(_marks)} --replace",
            };
        }

        private async Task<string> RunWithFaultAsync(string command)
        {
            var primary = pair.Primary.Region;
            var running = _cluster.Operator.RunAsync($"{command} --yes -c {primary}");
            await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(random.Next(3_000)));
            var fault = random.Next(8);
            _history.Add($"fault {fault} at {_cluster.Now}");
            switch (fault)
            {
                case 0:
                    Any(primary.Nodes).Kill(TimeSpan.FromSeconds(5));
                    break;
                case 1:
                    primary.ControlPlane.Kill(TimeSpan.FromSeconds(5));
                    break;
                case 2 when (await app.RestoresAsync()) is [.., var last]:
                    await _cluster.Operator.RunAsync($"topics restore --cancel {last.Id} -c {primary}");
                    break;
                case 3:
                    await pair.SupersedeAsync();
                    await running;
                    await pair.AttachAsync();
                    break;
            }

            return (await running).Output;
        }

        private Task UntilNoneRunsAsync() => _cluster.EventuallyAsync(
            "no restore runs", async () => (await app.RestoresAsync()).All(restore => restore.State > RestoreState.Swapped));

        /// <summary>The undo of a restore that has just torn the application is exact. After a promotion only a whole restore is.</summary>
        private async Task MendAsync()
        {
            var last = (await app.RestoresAsync()).Last(restore => restore.State == RestoreState.Done);
            var undo = await _cluster.Operator.RunAsync($"topics restore --undo {last.Id} --yes -c {pair.Primary}");
            _history.Add($"mend:\n{undo.Output}");
            if (!(await app.StateAsync()).IsExact)
            {
                Assert.True(!undo.Succeeded || Warnings.Any(undo.Output.Contains), string.Join('\n', _history));
                await _cluster.Operator.InsistAsync($"topics restore in log out --at {_marks[^1]} --replace --yes -c {pair.Primary}");
                Assert.True((await app.StateAsync()).IsExact, string.Join('\n', _history));
            }
        }
    }
}
