using System.Text.Json;
using System.Text.RegularExpressions;
using Baton.DevHost.Processes;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// What a service's Dockerfile adds to its base image, built without Docker: its commands run on this machine, in a copy of the build
/// context. An instruction that is not known here fails the test.
/// </summary>
/// <param name="folder">The root of its files.</param>
internal sealed class BuiltImage(string folder)
{
    /// <summary>The root of its files.</summary>
    public string Folder { get; } = folder;

    /// <summary>Its environment variables.</summary>
    public Dictionary<string, string> Environment { get; } = new(StringComparer.Ordinal);

    /// <summary>The command that a container runs, with <see cref="Folder"/> for its root.</summary>
    public IReadOnlyList<string> Command { get; private set; } = [];

    /// <summary>Its user.</summary>
    public string? User { get; private set; }

    /// <summary>Its port.</summary>
    public string? Port { get; private set; }

    /// <summary>Builds the image of a service of <c>azure.yaml</c>. Images in one folder share their build stage, to save time.</summary>
    public static async Task<BuiltImage> BuildAsync(string name, string folder)
    {
        var service = AzdProject.Current.Services[name]!;
        var image = new BuiltImage(Path.Combine(folder, name));
        var (build, root, directory) = (Path.Combine(folder, "build"), "", "");
        foreach (var line in await File.ReadAllLinesAsync(AzdProject.Dockerfile(service)!))
        {
            switch (line.Split(' '))
            {
                case [""] or ["#", ..]:
                    break;
                case ["FROM", _, .. var stage]:
                    root = stage is ["AS", "build"] ? build : image.Folder;
                    break;
                case ["WORKDIR", var path]:
                    directory = root + path;
                    break;
                case ["COPY", ".", "."]:
                    CopyContext(AzdProject.Context(service), directory);
                    break;
                case ["COPY", "--from=build", var from, "."]:
                    Copy(build + from, directory, _ => true);
                    break;
                case ["RUN", var program, .. var arguments]:
                    await RunAsync(directory, program, arguments);
                    break;
                case ["ENV", var variable] when variable.Split('=', 2) is [var key, var value]:
                    image.Environment[key] = value;
                    break;
                case ["EXPOSE", var port]:
                    image.Port = port;
                    break;
                case ["USER", var user]:
                    image.User = user;
                    break;
                case ["ENTRYPOINT", .. var words]:
                    image.Command =
                        [.. JsonSerializer.Deserialize<string[]>(string.Concat(words))!.Select(w => w.StartsWith('/') ? root + w : w)];
                    break;
                default:
                    throw new NotSupportedException(line);
            }
        }

        return image;
    }

    /// <summary>Whether a file belongs to the build context. The last line of <c>.dockerignore</c> that matches it decides.</summary>
    public static Func<string, bool> InContext(string context)
    {
        var rules = File.ReadLines(Path.Combine(context, ".dockerignore")).Where(line => line is not ("" or ['#', ..])).Select(line => (
            Includes: line.StartsWith('!'),
            Pattern: Regex.Escape(line.TrimStart('!'))
                .Replace(@"\*\*/", "(.+/)?", StringComparison.Ordinal).Replace(@"\*", "[^/]*", StringComparison.Ordinal))).ToList();
        return file => rules.Where(r => Regex.IsMatch(file, $"^{r.Pattern}(/|$)", RegexOptions.ExplicitCapture, TimeSpan.FromMinutes(1)))
            .Select(r => r.Includes).LastOrDefault(true);
    }

    /// <summary>Copies the files of a build context.</summary>
    public static void CopyContext(string context, string to) => Copy(context, to, InContext(context));

    /// <summary>Runs a build command, which must succeed.</summary>
    public static async Task RunAsync(string directory, string program, string[] arguments)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["MSBUILDDISABLENODEREUSE"] = "1" };
        await using var process = ChildProcess.Start(new ChildProcessStart(program, program, arguments, directory, environment));
        await process.WaitForExitAsync(CancellationToken.None);
        Assert.True(process.ExitCode == 0, process.LastLines());
    }

    private static void Copy(string from, string to, Func<string, bool> includes)
    {
        var files = Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(from, file).Replace(Path.DirectorySeparatorChar, '/'));
        foreach (var file in files.Where(includes))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(to, file))!);
            File.Copy(Path.Combine(from, file), Path.Combine(to, file), overwrite: true);
        }
    }
}
