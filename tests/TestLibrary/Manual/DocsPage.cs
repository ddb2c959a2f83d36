namespace Baton.TestLibrary;

/// <summary>A page of the manual, for tests that hold it to what the code does.</summary>
internal static class DocsPage
{
    /// <summary>Names every metric.</summary>
    public const string Metrics = "reference/metrics.md";

    /// <summary>The checkout.</summary>
    public static string Root { get; } = FindRoot();

    // On Windows, virtual time would not wait for an asynchronous read.
    public static Task<string> ReadAsync(string name) => Task.FromResult(File.ReadAllText(Path.Combine(Root, "docs", name)));

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder!.FullName, "Functions.sln")))
        {
            folder = folder.Parent;
        }

        return folder.FullName;
    }
}
