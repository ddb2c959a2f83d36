using System.Reflection;
using System.Text.RegularExpressions;

namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>A match's timeout runs on the real clock, so it also throws in a process that was only paused or starved.</summary>
public sealed class RegexTimeoutTests
{
    private static readonly string[] Projects = ["Core", "Kafka", "Storage", "Edge", "Node", "Gateway", "Functions", "DevHost"];

    [Fact, Tier(Tier.Quick)]
    public void Only_the_pattern_that_can_take_quadratic_time_has_a_timeout()
    {
        var assemblies = Projects.Select(project => Assembly.Load($"Baton.{project}")).Append(typeof(Cli.CommandLine).Assembly);

        var timed = from type in assemblies.SelectMany(assembly => assembly.DefinedTypes)
                    from member in type.DeclaredMembers
                    where member.GetCustomAttribute<GeneratedRegexAttribute>() is { MatchTimeoutMilliseconds: not Timeout.Infinite }
                    select $"{type.Name}.{member.Name}";

        Assert.Equal(["JaasConfig.Token"], timed);
    }
}
