using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Baton.TestLibrary;

/// <summary>xunit, with <see cref="TierAttribute"/>, <see cref="NeedsAttribute"/> and <see cref="VirtualTimeAttribute"/>.</summary>
public sealed class BatonTestFramework : XunitTestFramework
{
    /// <summary>Limits the thread pool before anything has used it: a second thread could take work from under a virtual clock.</summary>
    public BatonTestFramework() => VirtualClock.LimitThreadPool(VirtualTimeAttribute.ThreadsOf(Assembly.GetEntryAssembly()!));

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) => new Discoverer(Describe(assembly));

    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) => new Executor(Describe(assembly));

    private static XunitTestAssembly Describe(Assembly assembly) => new(assembly, configFilePath: null);

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override async ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod, ITestFrameworkDiscoveryOptions discoveryOptions,
            Func<ITestCase, ValueTask<bool>> discoveryCallback)
        {
            var tier = TierAttribute.Of(testMethod.TestClass.Class, testMethod.Method);
            if (testMethod.FactAttributes.Count == 0 || tier > TierAttribute.LastToRun)
            {
                return true;
            }

            if (NeedsAttribute.SkipReasonOf(testMethod.TestClass.Class, testMethod.Method) is { } reason)
            {
                var name = $"{testMethod.TestClass.TestClassName}.{testMethod.MethodName}";
                await using var skipped = new XunitTestCase(testMethod, name, testMethod.UniqueID, @explicit: false, skipReason: reason);
                return await ReportAsync(skipped);
            }

            return await base.FindTestsForMethod(testMethod, discoveryOptions, ReportAsync);

            // With xunit's trait attributes, a case would have its assembly's tier as well.
            ValueTask<bool> ReportAsync(ITestCase test)
            {
                ((XunitTestCase)test).Traits[nameof(Tier)] = [tier.ToString()];
                return discoveryCallback(test);
            }
        }
    }

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override async ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions, CancellationToken cancellationToken) =>
            await new AssemblyRunner().Run(TestAssembly, testCases, executionMessageSink, executionOptions, cancellationToken);
    }
}
