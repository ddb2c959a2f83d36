using System.Collections.Concurrent;

namespace Baton.Storage.Tests.Wal.HttpFaults;

/// <summary>
/// Each way in which an HTTP call can fail, at each call of a log's life: every record is in the log exactly once, in order, and readers and openers agree.
/// By default many calls of one life fail. The long test gives each call a life of its own.
/// </summary>
public sealed class HttpFaultTests(ITestOutputHelper output)
{
    private const int AtOnce = 4;
    private static readonly string[] Conditions = ["If-Match", "x-ms-range", "x-ms-blob-condition-appendpos"];

    private readonly ConcurrentBag<FaultyScenario> _idle = [];

    public static TheoryData<HttpFault> QuickFaults => [.. HttpFaultKinds.Quick];

    public static TheoryData<HttpFault> Faults => [.. Enum.GetValues<HttpFault>()];

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(QuickFaults))]
    public Task When_the_first_attempts_of_every_call_fail_each_record_is_there_once(HttpFault fault) =>
        ManyAsync([1, 3], times => $"{fault}, {times} times", async (scenario, times) =>
        {
            var attempts = new Dictionary<string, int>(StringComparer.Ordinal);
            await scenario.RunAsync(request => fault.Concerns(request) && Fails(request) ? fault : null);
            Assert.InRange(attempts.Count, 3, 200);

            bool Fails(HttpRequestMessage request)
            {
                var conditions = request.Headers.NonValidated.Where(h => Conditions.Contains(h.Key));
                var call = $"{request.Method} {request.RequestUri} {string.Join(' ', conditions)}";
                return (attempts[call] = attempts.GetValueOrDefault(call) + 1) % (times + 1) != 0;
            }
        });

    [Fact, Tier(Tier.Gate)]
    public Task When_every_eighth_call_hangs_until_its_timeout_each_record_is_there_once() =>
        ManyAsync(Sampled.Every(2, Enumerable.Range(0, 8)), first => $"from call {first}", (scenario, first) =>
        {
            var calls = 0;
            return scenario.RunAsync(_ => calls++ % 8 == first ? HttpFault.Hangs : null);
        });

    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(Faults))]
    public Task Whichever_single_call_fails_each_record_is_there_once(HttpFault fault) =>
        AtEveryCallAsync(fault);

    [Fact, Tier(Tier.Gate)]
    public async Task Whatever_fails_at_random_each_record_is_there_once()
    {
        var runs = Sampled.Count(8, all: 100);
        var seed = Seeds.First;
        var faults = 0;
        await ManyAsync(Enumerable.Range(seed, runs), run => $"seed {run}", async (scenario, run) =>
        {
#pragma warning disable CA5394 // The faults must be drawn again from their seed.
            var random = new Random(run);
            await scenario.RunAsync(
                request =>
                {
                    if (random.Next(5) != 0 || HttpFaultKinds.Quick[random.Next(HttpFaultKinds.Quick.Count)] is var fault && !fault.Concerns(request))
                    {
                        return null;
                    }

                    Interlocked.Increment(ref faults);
                    return fault;
                });
#pragma warning restore CA5394
        });
        output.WriteLine($"Seeds {seed} to {seed + runs - 1}: {faults} faults.");
        Assert.True(faults > runs, $"Only {faults} faults.");
    }

    private async Task AtEveryCallAsync(HttpFault fault)
    {
        var calls = 0;
        await ManyAsync([0], _ => "without a fault", (scenario, _) => scenario.RunAsync(
            request =>
            {
                if (fault.Concerns(request))
                {
                    Interlocked.Increment(ref calls);
                }

                return null;
            }));
        Assert.InRange(
            calls, fault switch { HttpFault.BodyShortened or HttpFault.ModifiedWhileReading => 5, HttpFault.BodyCut => 9, _ => 10 }, 150);
        var places = Enumerable.Range(1, calls).SelectMany(nth => new[] { (Nth: nth, Times: 1), (Nth: nth, Times: 3) }).ToList();
        await ManyAsync(places, place => $"{fault} at call {place.Nth}, {place.Times} times", (scenario, place) =>
        {
            var seen = 0;
            return scenario.RunAsync(
                request => fault.Concerns(request)
                    && Interlocked.Increment(ref seen) is var call && call >= place.Nth && call < place.Nth + place.Times ? fault : null);
        });
        output.WriteLine($"{fault}: {places.Count} lives of a log, {calls} places.");
    }

    private static async Task<FaultyScenario> NewScenarioAsync()
    {
        var account = new StorageFixture();
        await account.InitializeAsync();
        return new FaultyScenario(account, await account.NewWalAsync());
    }

    private async Task ManyAsync<T>(IEnumerable<T> cases, Func<T, string> name, Func<FaultyScenario, T, Task> run)
    {
        await Parallel.ForEachAsync(cases, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (one, _) =>
        {
            try
            {
                var scenario = _idle.TryTake(out var idle) ? idle : await NewScenarioAsync();
                await run(scenario, one);
                _idle.Add(scenario);
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException($"{name(one)}: {failure.Message}", failure);
            }
        });
    }
}
