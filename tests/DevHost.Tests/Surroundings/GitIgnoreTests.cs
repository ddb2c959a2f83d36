using Baton.DevHost.Commands;

namespace Baton.DevHost.Tests.Surroundings;

public sealed class GitIgnoreTests : IDisposable
{
    /// <summary>Prints the files that <c>git add .</c> would take, on one line.</summary>
    internal const string Untracked = "git init -q 2>/dev/null; git ls-files --others --exclude-standard | xargs";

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

        Assert.Equal(expected, (await new Operator(_repository).TypeAsync(Untracked, "")).Trim());
        Assert.Equal(first, await File.ReadAllTextAsync(Path.Combine(folder, ".gitignore")));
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
