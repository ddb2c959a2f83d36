using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Mirror;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>A pair of two nodes each, paced as deployed, which starts with the programs of the last release.</summary>
public sealed class UpgradablePair : MirroredPair
{
    private const string Release = "8e89aab5";

    private readonly Dictionary<string, string> _released = new(StringComparer.Ordinal);

    /// <summary>Whether programs that start from now on are the release's, or today's.</summary>
    public bool StartsReleased { get; set; } = true;

    /// <summary>The version of those programs.</summary>
    public string Version => StartsReleased ? "0.6.0" : Core.Api.ProgramVersion.Number;

    protected override Conditions Conditions => Conditions.Plain.Paced();

    protected override bool NeedsLogin => false;

    public override async Task InitializeAsync()
    {
        foreach (var program in new[] { BuiltApps.FunctionApp, BuiltApps.Node, BuiltApps.Gateway })
        {
            var folder = Path.Combine(Folder, Path.GetFileNameWithoutExtension(program));
            _released[program] = (await ReleasedProgram.PutTogetherAsync(program, folder, Release)).AssemblyPath;
        }

        await base.InitializeAsync();
    }

    /// <summary>The last lines of each program's log, which is deleted with the pair.</summary>
    public IEnumerable<string> LogTails()
    {
        foreach (var path in Directory.EnumerateFiles(Folder, "?-*.log", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            using var log = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            yield return $"{Path.GetFileName(path)}:\n{string.Join('\n', log.ReadToEnd().Split('\n').TakeLast(40))}";
        }
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 2,
        ProgramOf = built => StartsReleased ? _released[built] : built,
        NodeSettings = new Dictionary<string, string>(options.NodeSettings, StringComparer.Ordinal)
        {
            ["Metadata__DefaultReplicationFactor"] = "2",
            ["Node__DrainTimeoutMs"] = "10000",
        },
    };
}
