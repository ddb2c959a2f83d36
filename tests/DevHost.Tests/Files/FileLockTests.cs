using Baton.DevHost.Files;

namespace Baton.DevHost.Tests.Files;

public sealed class FileLockTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("baton-lock-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_lock_excludes_others_until_it_is_disposed()
    {
        var path = Path.Combine(_folder.FullName, "config.json.lock");
        using (FileInUse.Lock(path))
        {
            Assert.Throws<IOException>(() => File.OpenRead(path));
        }

        using var next = FileInUse.Lock(path);
    }
}
