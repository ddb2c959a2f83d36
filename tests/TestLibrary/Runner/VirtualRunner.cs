using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Baton.TestLibrary;

/// <summary>
/// The process in which tests run in virtual time. The clock must know when no code can run, and so needs a thread pool to itself, which
/// the test host cannot give. It reads the cases from its input, runs them in that order, and prints <see cref="TestReport"/>s.
/// </summary>
internal static class VirtualRunner
{
    /// <param name="args">The name of the tests' assembly, and the number of threads.</param>
    public static async Task<int> Main(string[] args)
    {
        var cases = JsonSerializer.Deserialize<string[]>((await Console.In.ReadLineAsync())!)!;
        ExitWithParent();
        var reports = Console.Out;
        Console.SetOut(Console.Error);
        try
        {
            VirtualClock.LimitThreadPool(int.Parse(args[1], CultureInfo.InvariantCulture));
            await Task.Run(() => RunAsync(Assembly.Load(args[0]), cases, reports));
            return 0;
        }
        catch (Exception e)
        {
            await Console.Error.WriteLineAsync(e.ToString());
            return 1;
        }
    }

    /// <summary>Ends this process when its standard input closes.</summary>
    public static void ExitWithParent() => new Thread(ExitAtEndOfInput) { IsBackground = true }.Start();

    private static void ExitAtEndOfInput()
    {
        Console.In.ReadToEnd();
        Environment.Exit(1);
    }

    private static async Task RunAsync(Assembly assembly, string[] cases, TextWriter reports)
    {
        var diagnostics = new NullMessageSink();
        using var framework = new XunitTestFramework(diagnostics);
        using var never = new CancellationTokenSource();
        var hasOwnClocks = assembly.GetCustomAttribute<VirtualTimeAttribute>()!.HasOwnClocks;
        var classes = cases.Select(framework.GetExecutor(assembly.GetName()).Deserialize).Cast<IXunitTestCase>()
            .GroupBy(test => test.TestMethod.TestClass.Class.Name, StringComparer.Ordinal);
        foreach (var tests in classes)
        {
            using var reporter = new Reporter(reports, tests.Last());
            var runner = new XunitTestCollectionRunner(
                tests.First().TestMethod.TestClass.TestCollection, tests, diagnostics, reporter, new GivenOrder(), new(), never);
            await (hasOwnClocks ? runner.RunAsync() : TestMachine.RunAsync(runner.RunAsync));
            reporter.Print(new TestReport(TestProgress.CaseEnded));
        }
    }

    private sealed class GivenOrder : ITestCaseOrderer
    {
        public IEnumerable<T> OrderTestCases<T>(IEnumerable<T> testCases)
            where T : ITestCase => testCases;
    }

    /// <summary>The last case of a class stays open, so that a failure in the clean-up of its fixtures has a test to fail.</summary>
    private sealed class Reporter(TextWriter reports, ITestCase last) : IMessageBus
    {
        public void Print(TestReport report) => reports.WriteLine(JsonSerializer.Serialize(report));

        public bool QueueMessage(IMessageSinkMessage message)
        {
            switch (message)
            {
                case ITestStarting:
                    TestMachine.BeginTest();
                    break;
                case ITestPassed passed:
                    Print(new(TestProgress.Passed, passed.Test.DisplayName, passed.ExecutionTime, passed.Output));
                    break;
                case ITestSkipped skipped:
                    Print(new(TestProgress.Skipped, skipped.Test.DisplayName) { Reason = skipped.Reason });
                    break;
                case IFailureInformation failure:
                    var result = failure as ITestResultMessage;
                    var name = result?.Test.DisplayName ?? $"{last.TestMethod.TestClass.Class.Name}.CleanUp";
                    Print(new(TestProgress.Failed, name, result?.ExecutionTime ?? 0, result?.Output ?? "")
                    {
                        Reason = ExceptionUtility.CombineMessages(failure),
                        StackTrace = ExceptionUtility.CombineStackTraces(failure),
                    });
                    break;
                case ITestCaseFinished finished when finished.TestCase != last:
                    Print(new(TestProgress.CaseEnded));
                    break;
            }

            return true;
        }

        public void Dispose()
        {
        }
    }
}
