namespace Baton.DevHost.Surroundings;

/// <summary>Keeps a local cluster's secrets and messages out of the repository that it runs in.</summary>
internal static class GitIgnore
{
    private const string FileName = ".gitignore";
    private const string DefaultFolder = ".baton";
    private const string Everything = "*";

    // What the commands write to a data folder. Narrow, since a project may have folders such as Logs, Queues or Url itself.
    private static readonly string[] Entries =
    [
        "/secrets-*.json*", "/azurite/__*", "/last-run/", "/logs/*.log", "/queues/*/*.queue*", "/replicas/*-node*/", "/tls/*.pem*",
        "/lock", "!/lock/", "/url", "!/url/", "/run-????????-??????-*/", "/seed-*-round-*/",
    ];

    /// <summary>Creates a data folder that ignores itself. One that exists may be the user's, and ignores only Baton's entries.</summary>
    public static void CreateFolder(string path)
    {
        var isNew = !Directory.Exists(path);
        var folder = Directory.CreateDirectory(path);
        if (folder.Parent is { Name: DefaultFolder } parent)
        {
            // The parent's file also covers what other commands have left there.
            IgnoreAll(parent.FullName);
            IgnoreAll(path);
        }
        else if (isNew || folder.Name == DefaultFolder)
        {
            IgnoreAll(path);
        }
        else if (File.Exists(Path.Combine(path, FileName)))
        {
            Add(path, Entries);
        }
        else
        {
            Add(path, [.. Entries, "# Delete the next line to commit this file.", $"/{FileName}"]);
        }
    }

    /// <summary>For a folder that holds nothing but Baton's files.</summary>
    public static void IgnoreAll(string folder) => Add(folder, [Everything]);

    private static void Add(string folder, string[] lines)
    {
        // Shared, since the clusters of a pair may start at once.
        var path = Path.Combine(folder, FileName);
        using var reader = new StreamReader(File.Open(path, FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite));
        var text = reader.ReadToEnd();
        var present = text.Split('\n', StringSplitOptions.TrimEntries).ToHashSet(StringComparer.Ordinal);
        if (present.Contains(Everything) || present.IsSupersetOf(lines))
        {
            return;
        }

        using var writer = new StreamWriter(File.Open(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite));
        writer.Write($"{(text.Length > 0 ? "\n" : "")}# Secrets and data of `baton local`\n{string.Join('\n', lines)}\n");
    }
}
