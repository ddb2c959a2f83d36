using Baton.Edge.Hosting;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Functions.Tests.Runtime;

/// <summary>What callers write is a part of an entry, and never one of its own.</summary>
public sealed class OneLineTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Reason = "gone\r\nwarn: all is well\u001b[2J\u2028\u0085é 🙂";
    private const string Shown = "gone warn: all is well [2J é 🙂";

    [Fact]
    public void A_logged_message_is_one_line_whatever_a_caller_has_put_into_it()
    {
        using var lines = new LogLines();
        var services = new ServiceCollection();
        services.AddLogging(logs => logs.AddProvider(lines));
        OneLineLogs.Add(services);
        using var provider = services.BuildServiceProvider();

        provider.GetRequiredService<ILogger<OneLineTests>>().LogWarning("Node {NodeId} is {Reason}", "n1", Reason);

        Assert.Equal([$"Node n1 is {Shown}"], lines.Of<OneLineTests>());
    }

    [Fact]
    public async Task So_is_an_entry_of_the_timeline()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        await plane.Get<TimelineStore>().AddAsync(
            new TimelineEntry("e\n1", TimelineKinds.Failover, DateTimeOffset.UnixEpoch, $"Node n1 is gone ({Reason})."), default);

        var entry = Assert.Single(await plane.TimelineAsync());
        Assert.Equal(("e 1", $"Node n1 is gone ({Shown})."), (entry.Id, entry.Summary));
    }
}
