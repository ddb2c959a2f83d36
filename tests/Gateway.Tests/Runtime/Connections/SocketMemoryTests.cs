using Baton.Edge.Hosting;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Runtime.Connections;

public sealed class SocketMemoryTests
{
    [Fact]
    public void Blocks_are_small_while_all_large_ones_are_taken()
    {
        using var memory = new SocketMemory();
        var large = Enumerable.Range(0, SocketMemory.MostLarge).Select(_ => memory.Rent(4_096)).ToList();

        using var small = memory.Rent(4_096);
        large[7].Dispose();

        Every.Item(large, block => Assert.Equal(SocketMemory.LargeBytes, block.Memory.Length));
        Assert.Equal(4_096, small.Memory.Length);
        Assert.Same(large[7], memory.Rent(4_096));
    }

    [Fact]
    public async Task The_server_has_it_in_place_of_its_own()
    {
        await using var gateway = await TestGateway.StartAsync();
        Assert.IsType<SocketMemory>(gateway.Services.GetRequiredService<IMemoryPoolFactory<byte>>());
    }
}
