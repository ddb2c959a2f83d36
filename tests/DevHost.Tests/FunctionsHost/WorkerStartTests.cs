using Baton.DevHost.FunctionsHost;
using Baton.DevHost.FunctionsHost.Worker;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.DevHost.Tests.FunctionsHost;

public sealed class WorkerStartTests
{
    [Theory]
    [InlineData(" ---> Microsoft.AspNetCore.Connections.AddressInUseException: Address already in use", 3)]
    [InlineData("Setting 'Cluster:Id' is missing", 1)]
    public async Task An_app_whose_port_was_taken_is_started_again_a_few_times_and_no_other(string lastWords, int expected)
    {
        var starts = 0;

        await Assert.ThrowsAsync<InvalidFunctionAppException>(
            () => Workers.StartAsync(Start, NullLogger.Instance, CancellationToken.None));

        Assert.Equal(expected, starts);

        Task<WorkerProcess> Start(CancellationToken _)
        {
            starts++;
            throw new InvalidFunctionAppException(lastWords);
        }
    }
}
