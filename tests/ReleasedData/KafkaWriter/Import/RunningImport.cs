using System.Reflection;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.ReleasedData;

/// <summary>The release's own <c>baton import</c>.</summary>
internal static class RunningImport
{
    /// <summary>Starts it. It follows the source until it is killed.</summary>
    /// <param name="source">Where it copies from.</param>
    /// <param name="target">Where to.</param>
    /// <param name="configFile">A file for its configuration, outside the data.</param>
    public static async Task<ChildProcess> StartAsync(LocalCluster source, LocalCluster target, string configFile)
    {
        var program = typeof(RunningImport).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == "BatonAssembly");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["BATON_CONFIG"] = configFile,
            ["BATON_FUNCTION_KEY"] = target.Secrets.FunctionKey,
            ["BATON_CLIENT_SECRET"] = target.Secrets.ClientSecret,
        };
        await using var connect = Start("connect", "--url", $"{target.ControlPlane}", "--gateway", $"{target.Gateway}");
        await connect.WaitForExitAsync(default);
        return connect.ExitCode == 0
            ? Start("import", "--bootstrap-server", $"{source.Kafka}")
            : throw new InvalidOperationException($"baton connect failed: {connect.LastLines()}");

        ChildProcess Start(params string[] arguments) => ChildProcess.Start(
            new($"baton {arguments[0]}", "dotnet", [program.Value!, .. arguments], Environment: environment, OnLine: Console.WriteLine));
    }
}
