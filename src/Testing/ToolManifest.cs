using System.Text.Json;

namespace Baton.Testing;

/// <summary>Searches the manifests of local tools, in the order of <c>dotnet tool run</c>.</summary>
internal static class ToolManifest
{
    private static readonly string[] Names = [Path.Combine(".config", "dotnet-tools.json"), "dotnet-tools.json"];
    private static readonly JsonDocumentOptions Lenient = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <summary>The folder at or above <paramref name="start"/> whose manifest lists Baton; null if there is none.</summary>
    public static string? FindFolder(string start)
    {
        for (var folder = new DirectoryInfo(start); folder is not null; folder = folder.Parent)
        {
            foreach (var file in Names.Select(name => Path.Combine(folder.FullName, name)).Where(File.Exists))
            {
                var (listsBaton, isRoot) = Read(file);
                if (listsBaton)
                {
                    return folder.FullName;
                }

                if (isRoot)
                {
                    return null;
                }
            }
        }

        return null;
    }

    private static (bool ListsBaton, bool IsRoot) Read(string file)
    {
        try
        {
            using var manifest = JsonDocument.Parse(File.ReadAllText(file), Lenient);
            var listsBaton = manifest.RootElement.TryGetProperty("tools", out var tools)
                && tools.EnumerateObject().Any(tool => tool.Name.Equals("Baton.Cli", StringComparison.OrdinalIgnoreCase));
            return (listsBaton, manifest.RootElement.TryGetProperty("isRoot", out var isRoot) && isRoot.GetBoolean());
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new BatonException($"The tool manifest {file} is not valid. Correct it, or set BATON_TOOL. {e.Message}", e);
        }
    }
}
