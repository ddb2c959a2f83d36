using Baton.Deployment.Secrets;

namespace Baton.Cli.Tests.Cluster.Deploy;

public sealed class OwnerOnlyFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-owner-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_write_that_fails_leaves_no_secret_behind()
    {
        var path = Directory.CreateDirectory(Path.Combine(_folder, "secrets.json")).FullName;

        var failure = Record.Exception(() => OwnerOnlyFile.Write(path, "secret"u8));

        Assert.True(failure is IOException or UnauthorizedAccessException, $"{failure}");
        Assert.Empty(Directory.GetFiles(_folder));
    }
}
