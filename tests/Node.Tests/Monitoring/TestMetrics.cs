using Baton.Edge.Metrics;
using Baton.Node.Runtime.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Monitoring;

/// <summary>Metrics for a test that starts no node.</summary>
internal static class TestMetrics
{
    public static NodeMetrics OfNode() => new(NewRegistry(), TestMachine.Time);

    public static MetricRegistry NewRegistry() =>
        new ServiceCollection().AddMetrics().AddSingleton<MetricRegistry>().BuildServiceProvider().GetRequiredService<MetricRegistry>();
}
