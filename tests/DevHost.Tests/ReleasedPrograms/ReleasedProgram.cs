using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using System.Text.Json.Nodes;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>
/// A program of a released version, in a folder of its own: that version's assemblies beside the packages of today's build of the same
/// program.
/// </summary>
internal sealed class ReleasedProgram
{
    /// <summary>Releases up to 0.11.0 use this package, and today's programs do not.</summary>
    private static readonly string Zstandard = typeof(ZstdSharp.Compressor).Assembly.Location;

    private ReleasedProgram(string assembly) => AssemblyPath = assembly;

    /// <summary>What <c>dotnet</c> starts.</summary>
    public string AssemblyPath { get; }

    /// <summary>Puts one together.</summary>
    /// <param name="today">Today's assembly of the program.</param>
    /// <param name="folder">Where to; it is made.</param>
    /// <param name="release">The released commit.</param>
    public static async Task<ReleasedProgram> PutTogetherAsync(string today, string folder, string release)
    {
        // Without Baton.*.deps.json the runtime takes what lies there, whatever its version is.
        Directory.CreateDirectory(folder);
        var packages = Directory.EnumerateFiles(Path.GetDirectoryName(today)!, "*.dll").Where(f => !IsOwn(f));
        foreach (var file in packages.Append(Path.ChangeExtension(today, ".runtimeconfig.json")))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        File.Copy(Zstandard, Path.Combine(folder, Path.GetFileName(Zstandard)), overwrite: true);

        var attributes = typeof(ReleasedProgram).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>();
        var data = attributes.Single(a => a.Key == "ReleasedDataFolder").Value!;
        var programs = Path.Combine(data, "..", "ReleasedPrograms", $"{release}.tar.gz");
        await using var packed = new GZipStream(File.OpenRead(programs), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(packed, folder, overwriteFiles: false);

        // Only that file makes a package win over the framework's older assembly. It fits a release that has all of today's assemblies.
        var own = Directory.EnumerateFiles(Path.GetDirectoryName(today)!, "Baton.*.dll").Select(f => Path.GetFileName(f));
        if (own.All(name => File.Exists(Path.Combine(folder, name))))
        {
            var dependencies = Path.ChangeExtension(today, ".deps.json");
            var text = WithZstandard(await File.ReadAllTextAsync(dependencies), Path.GetFileNameWithoutExtension(today));
            await File.WriteAllTextAsync(Path.Combine(folder, Path.GetFileName(dependencies)), text);
        }

        return new ReleasedProgram(Path.Combine(folder, Path.GetFileName(today)));
    }

    /// <summary>Puts all three together. Returns each one's assembly, by today's assembly of the same program.</summary>
    public static async Task<Dictionary<string, string>> PutAllTogetherAsync(string folder, string release)
    {
        var programs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var today in new[] { BuiltApps.FunctionApp, BuiltApps.Node, BuiltApps.Gateway })
        {
            programs[today] = (await PutTogetherAsync(today, Path.Combine(folder, Path.GetFileNameWithoutExtension(today)), release))
                .AssemblyPath;
        }

        return programs;
    }

    /// <summary>Starts it, and waits until it listens.</summary>
    /// <param name="kind">What it calls itself when it does.</param>
    /// <param name="settings">Its settings, those of the cluster among them.</param>
    /// <param name="onLine">Gets its output.</param>
    /// <returns>The process and its address.</returns>
    public async Task<(ChildProcess Process, Uri Address)> StartAsync(
        string kind, IReadOnlyDictionary<string, string> settings, Action<string> onLine)
    {
        var ready = $"Baton {kind} listening on ";
        var process = ChildProcess.Start(
            new ChildProcessStart($"released {kind}", BuiltApps.Dotnet, [AssemblyPath], Environment: settings, OnLine: onLine));
        try
        {
            var line = await process.WaitForLineAsync(
                l => l.Contains(ready, StringComparison.Ordinal), OneCluster.Patience, CancellationToken.None);
            return (process, new Uri(line[(line.IndexOf(ready, StringComparison.Ordinal) + ready.Length)..].Trim()));
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    // The runtime loads no assembly that the file lacks.
    private static string WithZstandard(string dependencies, string program)
    {
        var file = JsonNode.Parse(dependencies)!;
        var libraries = file["targets"]![(string)file["runtimeTarget"]!["name"]!]!.AsObject();
        var own = libraries.Single(library => library.Key.StartsWith($"{program}/", StringComparison.Ordinal)).Value!;
        own["runtime"]![Path.GetFileName(Zstandard)] = new JsonObject();
        return file.ToJsonString();
    }

    private static bool IsOwn(string file) => Path.GetFileName(file).StartsWith("Baton.", StringComparison.Ordinal);
}
