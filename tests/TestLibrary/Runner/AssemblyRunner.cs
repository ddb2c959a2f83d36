using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Baton.TestLibrary;

/// <summary>Runs a project's tests in virtual time, one after the other, and then the others as xunit does.</summary>
internal sealed class AssemblyRunner : XunitTestAssemblyRunner
{
    /// <summary>Real-time tests hand work from thread to thread, and some block pool threads. So the pool must not grow slowly.</summary>
    private const int MinRealThreads = 16;

    protected override async ValueTask<RunSummary> RunTestCollections(XunitTestAssemblyRunnerContext ctxt, Exception? exception)
    {
        var summary = new RunSummary();
        var classes = ctxt.TestCases.Where(IsVirtual)
            .GroupBy(test => test.TestClassName)
            .OrderBy(tests => tests.Key, StringComparer.Ordinal);
        foreach (var tests in classes.TakeWhile(_ => !ctxt.CancellationTokenSource.IsCancellationRequested))
        {
            summary.Aggregate(await RunInVirtualTimeAsync(ctxt, [.. tests]));
        }

        VirtualClock.ReleaseThreadPool(MinRealThreads);
        summary.Aggregate(await base.RunTestCollections(ctxt, exception));
        return summary;
    }

    protected override List<(IXunitTestCollection Collection, List<IXunitTestCase> TestCases)> OrderTestCollections(
        XunitTestAssemblyRunnerContext ctxt)
    {
        var collections = base.OrderTestCollections(ctxt);
        collections.ForEach(collection => collection.TestCases.RemoveAll(IsVirtual));
        return collections.FindAll(collection => collection.TestCases.Count > 0);
    }

    private static bool IsVirtual(IXunitTestCase test) =>
        test.TestClass.Class.Assembly.IsDefined(typeof(VirtualTimeAttribute))
        && !test.TestClass.Class.IsDefined(typeof(RealTimeAttribute))
        && !test.TestMethod.Method.IsDefined(typeof(RealTimeAttribute));

    /// <summary>Runs the tests of one class. If their clock fails, its test never ends: the run then fails, and goes on.</summary>
    private static async Task<RunSummary> RunInVirtualTimeAsync(XunitTestAssemblyRunnerContext run, IXunitTestCase[] tests)
    {
        using var bus = new StartObserver(run.MessageBus);
        var summary = new RunSummary();
        if (run.TestAssembly.Assembly.GetCustomAttribute<VirtualTimeAttribute>()!.HasOwnClocks)
        {
            await RunAsync();
            return summary;
        }

        try
        {
            await TestMachine.RunAsync(RunAsync);
        }
        catch (Exception e)
        {
            var failure = new TestPipelineException($"{bus.LastTest ?? tests[0].TestClassName} ended the run of its class: {e.Message}", e);
            run.MessageBus.QueueMessage(ErrorMessage.FromException(failure, run.TestAssembly.UniqueID));
        }

        return summary;

        async Task RunAsync() => summary = await XunitTestCollectionRunner.Instance.Run(
            tests[0].TestCollection, tests, run.ExplicitOption, bus, run.Aggregator.Clone(), run.CancellationTokenSource,
            ParallelMode.None, run.Scheduler, run.AssemblyFixtureMappings);
    }

    /// <summary>Gives each test its own virtual timeout, which includes the setup of its class's instance.</summary>
    private sealed class StartObserver(IMessageBus bus) : IMessageBus
    {
        public string? LastTest { get; private set; }

        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestStarting test)
            {
                LastTest = test.TestDisplayName;
                TestMachine.BeginTest();
            }

            return bus.QueueMessage(message);
        }

        public void Dispose()
        {
        }
    }
}
