using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.FunctionsHost;

public sealed class HostJsonTests
{
    [Fact]
    public async Task The_built_app_has_the_host_json_of_the_repository_root()
    {
        var app = new FileInfo(BuiltApps.FunctionApp).Directory!;
        var root = app;
        while (!File.Exists(Path.Combine(root.FullName, "Functions.sln")))
        {
            root = root.Parent!;
        }

        Assert.Equal(
            await File.ReadAllTextAsync(Path.Combine(root.FullName, "host.json")),
            await File.ReadAllTextAsync(Path.Combine(app.FullName, "host.json")));

        // The Functions SDK would copy this one too.
        Assert.False(File.Exists(Path.Combine(root.FullName, "src", "Functions", "host.json")));
    }
}
