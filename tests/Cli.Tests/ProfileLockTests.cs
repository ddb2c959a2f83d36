using System.Text;
using Baton.Deployment.Secrets;
using Baton.DevHost.Files;

namespace Baton.Cli.Tests;

public sealed class ProfileLockTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("baton-profiles-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact, Tier(Tier.Gate)]
    public async Task A_command_that_cannot_get_the_lock_changes_nothing_and_can_be_repeated()
    {
        var user = new Operator(_folder.FullName);
        var profiles = """{"clusters":{"a":{"controlPlane":"http://never-called.invalid"}}}""";
        OwnerOnlyFile.Write(user.Configuration, Encoding.UTF8.GetBytes(profiles));

        using (FileInUse.Lock($"{user.Configuration}.lock"))
        {
            var refused = await user.RunAsync("clusters", "--forget", "a");

            Assert.Equal(2, refused.ExitCode);
            Assert.Contains("again", refused.Error, StringComparison.Ordinal);
        }

        // It would fail if the profile were gone.
        Assert.Equal(0, (await user.RunAsync("clusters", "--forget", "a")).ExitCode);
    }
}
