using System.Globalization;
using Baton.Edge.Listeners;

namespace Baton.Gateway.Tests.Runtime.Connections;

public sealed class FileDescriptorsTests
{
    [Fact]
    public async Task The_limit_is_the_one_that_the_system_shows()
    {
        var limit = FileDescriptors.ReadLimit();

        Assert.True(limit > 0);
        if (OperatingSystem.IsLinux())
        {
            var lines = await File.ReadAllLinesAsync("/proc/self/limits");
            var columns = lines.Single(line => line.StartsWith("Max open files", StringComparison.Ordinal))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal(long.Parse(columns[3], CultureInfo.InvariantCulture), limit);
        }
    }
}
