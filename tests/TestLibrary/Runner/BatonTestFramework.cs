using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Baton.TestLibrary;

/// <summary>xunit, with <see cref="TierAttribute"/>, <see cref="NeedsAttribute"/> and <see cref="VirtualTimeAttribute"/>.</summary>
public sealed class BatonTestFramework(IMessageSink sink) : XunitTestFramework(sink)
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Discoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink sink)
        : XunitTestFrameworkDiscoverer(assembly, sources, sink)
    {
        protected override bool FindTestsForMethod(
            ITestMethod testMethod, bool includeSourceInformation, IMessageBus messageBus, ITestFrameworkDiscoveryOptions discoveryOptions)
        {
            var (type, method) = (testMethod.TestClass.Class.ToRuntimeType(), testMethod.Method.ToRuntimeMethod());
            var tier = TierAttribute.Of(type, method);
            if (tier > TierAttribute.LastToRun || !method.IsDefined(typeof(FactAttribute)))
            {
                return true;
            }

            using var bus = new TierTraitBus(messageBus, tier);
            var needs = type.GetCustomAttributes<NeedsAttribute>().Concat(method.GetCustomAttributes<NeedsAttribute>());
            if (needs.SelectMany(need => need.Tools).Select(Tools.Missing).OfType<string>().FirstOrDefault() is { } reason)
            {
                var skipped = new XunitSkippedDataRowTestCase(
                    DiagnosticMessageSink, TestMethodDisplay.ClassAndMethod, TestMethodDisplayOptions.None, testMethod, reason);
                return ReportDiscoveredTestCase(skipped, includeSourceInformation, bus);
            }

            return base.FindTestsForMethod(testMethod, includeSourceInformation, bus, discoveryOptions);
        }
    }

    /// <summary>Gives each discovered case one tier. With xunit's trait attributes, it would have its assembly's as well.</summary>
    private sealed class TierTraitBus(IMessageBus bus, Tier tier) : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestCaseDiscoveryMessage discovered)
            {
                discovered.TestCase.Traits[nameof(Tier)] = [tier.ToString()];
            }

            return bus.QueueMessage(message);
        }

        public void Dispose()
        {
        }
    }

    private sealed class Executor(AssemblyName assembly, ISourceInformationProvider sources, IMessageSink sink)
        : XunitTestFrameworkExecutor(assembly, sources, sink)
    {
        protected override ITestFrameworkDiscoverer CreateDiscoverer() =>
            new Discoverer(AssemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

        [SuppressMessage("Usage", "AZFW0002", Justification = "The signature is xunit's.")]
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions)
        {
            using var discoverer = CreateDiscoverer();
            using var runner = new AssemblyRunner(
                TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions, discoverer.Serialize);
            await runner.RunAsync();
        }
    }

    private sealed class AssemblyRunner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> cases, IMessageSink diagnostics, IMessageSink results,
        ITestFrameworkExecutionOptions options, Func<ITestCase, string> serialize)
        : XunitTestAssemblyRunner(assembly, cases, diagnostics, results, options)
    {
        protected override async Task<RunSummary> RunTestCollectionsAsync(
            IMessageBus messageBus, CancellationTokenSource cancellationTokenSource)
        {
            var isVirtual = TestCases.ToLookup(IsVirtual);
            var summary = await new VirtualRun(messageBus, serialize).RunAsync(isVirtual[true]);
            TestCases = isVirtual[false];
            summary.Aggregate(await base.RunTestCollectionsAsync(messageBus, cancellationTokenSource));
            return summary;
        }

        private static bool IsVirtual(IXunitTestCase test)
        {
            var type = test.TestMethod.TestClass.Class.ToRuntimeType();
            return type.Assembly.IsDefined(typeof(VirtualTimeAttribute))
                && !type.IsDefined(typeof(RealTimeAttribute))
                && !test.Method.ToRuntimeMethod().IsDefined(typeof(RealTimeAttribute));
        }
    }
}
