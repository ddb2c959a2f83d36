using System.Reflection;
using Baton.Gateway.Tests.Kafka;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>The scripts beside this file, which use kafkajs.</summary>
internal static class Kafkajs
{
    /// <summary>What a script prints.</summary>
    public static async Task<string> RunAsync(string script, params string[] arguments)
    {
        var built = typeof(Kafkajs).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().ToDictionary(m => m.Key, m => m.Value!);
        var path = Path.Combine(built["KafkajsScripts"], script);
        return (await ClientProgram.RunAsync("node", "", [path, built["KafkajsFolder"], .. arguments])).TrimEnd();
    }
}
