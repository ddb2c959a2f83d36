using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Baton.TestLibrary;

/// <summary>Runs tests in a <see cref="VirtualRunner"/>, and gives their results to the test host.</summary>
/// <remarks>A runner that dies or hangs fails the test that it was in. Another runs the rest, so no test runs twice.</remarks>
internal sealed class VirtualRun(IMessageBus bus, Func<ITestCase, string> serialize)
{
    private const int RealThreads = 4;

    /// <summary>Only a blocked thread takes this long. Every other hang ends in virtual time.</summary>
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(TierAttribute.LastToRun == Tier.Quick ? 10 : 45);

    private readonly RunSummary _summary = new();

    public async Task<RunSummary> RunAsync(IEnumerable<IXunitTestCase> cases)
    {
        var left = new Queue<IXunitTestCase>(cases
            .OrderBy(test => test.TestMethod.TestClass.Class.Name, StringComparer.Ordinal)
            .ThenBy(test => test.Method.Name, StringComparer.Ordinal));
        while (left.Count > 0)
        {
            using var runner = Start(left.Peek().TestMethod.TestClass.Class.ToRuntimeType().Assembly);
            var errors = runner.StandardError.ReadToEndAsync();
            await runner.StandardInput.WriteLineAsync(JsonSerializer.Serialize(left.Select(serialize)));
            var isAlive = true;
            while (isAlive && left.TryDequeue(out var test))
            {
                isAlive = await RelayAsync(test, runner, errors);
            }

            await runner.WaitForExitAsync();
        }

        return _summary;
    }

    private static Process Start(Assembly tests)
    {
        var hasRealThreads = Environment.GetEnvironmentVariable("BATON_THREADS") == "real"
            && !tests.GetCustomAttribute<VirtualTimeAttribute>()!.HasOwnClocks;
        var threads = $"{(hasRealThreads ? RealThreads : 1)}";
        string[] arguments =
        [
            "exec",
            "--runtimeconfig", Path.ChangeExtension(tests.Location, "runtimeconfig.json"),
            "--depsfile", Path.ChangeExtension(tests.Location, "deps.json"),
            typeof(VirtualRunner).Assembly.Location, tests.GetName().Name!, threads,
        ];
        return Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // Only these override the pool's size in the project's runtime configuration.
            Environment = { ["DOTNET_ThreadPool_ForceMinWorkerThreads"] = threads, ["DOTNET_ThreadPool_ForceMaxWorkerThreads"] = threads },
        })!;
    }

    /// <summary>Relays the results of one case. False if the runner has not survived it.</summary>
    private async Task<bool> RelayAsync(IXunitTestCase test, Process runner, Task<string> errors)
    {
        using var hang = new CancellationTokenSource(HangTimeout);
        await using var kill = hang.Token.Register(runner.Kill);
        var summary = new RunSummary();
        bus.QueueMessage(new TestCaseStarting(test));
        string? line;
        while ((line = await runner.StandardOutput.ReadLineAsync(CancellationToken.None)) is not null
            && JsonSerializer.Deserialize<TestReport>(line) is { Progress: not TestProgress.CaseEnded } report)
        {
            summary.Aggregate(Publish(test, report));
        }

        if (line is null)
        {
            var cause = hang.IsCancellationRequested ? $"The test blocked its thread for {HangTimeout}." : "The test ended its process.";
            summary.Aggregate(Publish(test, new TestReport(TestProgress.Failed, test.DisplayName) { Reason = $"{cause}\n{await errors}" }));
        }

        bus.QueueMessage(new TestCaseFinished(test, summary.Time, summary.Total, summary.Failed, summary.Skipped));
        _summary.Aggregate(summary);
        return line is not null;
    }

    private RunSummary Publish(IXunitTestCase testCase, TestReport report)
    {
        var test = new XunitTest(testCase, report.Name);
        IMessageSinkMessage result = report.Progress switch
        {
            TestProgress.Passed => new TestPassed(test, report.Seconds, report.Output),
            TestProgress.Skipped => new TestSkipped(test, report.Reason),
            _ => new TestFailed(
                test, report.Seconds, report.Output, [typeof(XunitException).FullName], [report.Reason], [report.StackTrace], [-1]),
        };
        bus.QueueMessage(new TestStarting(test));
        bus.QueueMessage(result);
        bus.QueueMessage(new TestFinished(test, report.Seconds, report.Output));
        return new() { Total = 1, Failed = result is TestFailed ? 1 : 0, Skipped = result is TestSkipped ? 1 : 0, Time = report.Seconds };
    }
}
