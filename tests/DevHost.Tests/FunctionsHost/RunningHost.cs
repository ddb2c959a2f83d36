namespace Baton.DevHost.Tests.FunctionsHost;

/// <summary>One host for all tests of a class that leave it as it was.</summary>
public sealed class RunningHost : IAsyncLifetime
{
    public const int BodyLimit = 1000;
    private readonly AzuriteFixture _azurite = new();
    private HostUnderTest? _host;

    internal TestQueues Queues { get; } = TestQueues.Start();

    internal HostUnderTest Host => _host ?? throw new InvalidOperationException("The fixture has not started.");

    public async ValueTask InitializeAsync()
    {
        await _azurite.InitializeAsync();
        _host = await HostUnderTest.StartAsync(
            _azurite.NewAccount(), Queues, ("TickSchedule", "* * * * * *"), ("FUNCTIONS_REQUEST_BODY_SIZE_LIMIT", $"{BodyLimit}"));
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _host.DisposeAsync();
        }

        await Queues.DisposeAsync();
    }
}
