using Baton.Edge.Settings;

namespace Baton.Node.Tests.Runtime.Settings;

public sealed class KnownSettingsTests
{
    [Fact]
    public async Task The_known_settings_are_exactly_those_that_the_programs_read()
    {
        await using var programs = new ProgramSettings();
        var read = (await programs.NamesAsync())
            .Where(name => name.Split(':') is [not ("ServiceBusConnection" or "AzureMonitor"), _, ..])
            .ToList();
        var known = KnownSettings.BySection.SelectMany(section => section.Value.Select(name => $"{section.Key}:{name}")).ToList();

        Assert.Empty(read.Except(known, StringComparer.Ordinal));
        Assert.Empty(known.Except(read, StringComparer.Ordinal));
    }
}
