using Baton.DevHost.Commands;
using Baton.DevHost.Tests.Kafka;

namespace Baton.DevHost.Tests.Surroundings;

public sealed class GitIgnoreTests : IDisposable
{
    private readonly string _repository = Directory.CreateTempSubdirectory("baton-repository-").FullName;

    public void Dispose() => Directory.Delete(_repository, recursive: true);

    [Theory]
    [InlineData(".baton/data", "", ".baton/data/any", "")]
    [InlineData("new/data/", "", "new/data/any new/mine", "new/mine")]
    [InlineData(".baton/data", ".baton/data/any .baton/demo/any", "", "")]
    [InlineData("old", "old/secrets-b.json old/tls/ca-key.pem old/url", "old/run-20270101-120000-7/any old/seed-1-round-1-7/any", "")]
    [InlineData(".", "", "secrets-a.json Program.cs", "Program.cs")]
    [InlineData(".", "queues/in/Queue.cs url/Url.cs", "lock", "queues/in/Queue.cs url/Url.cs")]
    [InlineData(".", ".gitignore ignored", "secrets-a.json", ".gitignore")]
    public async Task Git_sees_the_users_files_and_none_of_Batons(string data, string before, string after, string expected)
    {
        Create(before);
        var folder = DataOption.Prepare(new DirectoryInfo(Path.Combine(_repository, data)));
        var first = await File.ReadAllTextAsync(Path.Combine(folder, ".gitignore"));
        Create(after);

        DataOption.Prepare(new DirectoryInfo(folder));

        Assert.Equal(expected, await UntrackedAsync(_repository));
        Assert.Equal(first, await File.ReadAllTextAsync(Path.Combine(folder, ".gitignore")));
    }

    /// <summary>The files that <c>git add .</c> would take, on one line.</summary>
    internal static async Task<string> UntrackedAsync(string folder)
    {
        await ClientProgram.RunAsync("git", "", "init", "--quiet", folder);
        var files = await ClientProgram.RunAsync("git", "", "-C", folder, "ls-files", "--others", "--exclude-standard");
        return files.ReplaceLineEndings(" ").Trim();
    }

    private void Create(string files)
    {
        foreach (var file in files.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => Path.Combine(_repository, name)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, "ignored");
        }
    }
}
