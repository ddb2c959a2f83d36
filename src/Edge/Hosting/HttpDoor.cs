using System.Net;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Bodies;
using Baton.Edge.Listeners;
using Baton.Edge.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Edge.Hosting;

/// <summary>The server of a program that many speak to: where it listens, how many may wait, and what it bears of a client.</summary>
public static class HttpDoor
{
    /// <summary>
    /// Connections that may wait to be taken. Many come at once when something failed: clients that lost a gateway turn to another, and a gateway sends a node all that it held. One that finds no room tries again only a second
    /// later, when a gateway takes the node for dead.
    /// </summary>
    private const int Backlog = 4_096;

    /// <summary>
    /// Bytes of a request's first line, and of its headers. The server refuses longer ones itself, without a word; up to here the program
    /// answers what is wrong, such as a name that is too long.
    /// </summary>
    private const int HeadBytes = 64 * 1024;

    /// <summary>
    /// Bytes that the server reads on behind an early answer, for up to 5 seconds and to no end: a client that is still sending when the
    /// connection closes may see a reset instead of the answer.
    /// </summary>
    private const int UnwantedBytes = 256 * 1024 * 1024;

    /// <summary>
    /// What a connection holds before its writer waits. TLS writes record by record, and with Kestrel's 64 KiB every few of them cost a
    /// system call and two changes of thread. Without TLS one write of a link is as large.
    /// </summary>
    private const int UnsentBytes = 256 * 1024;

    /// <summary>Gives <paramref name="builder"/> its server.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="where">Where it listens. Asked while the application is built, before settings are checked: what cannot be listened on is left to the check, which names it.</param>
    public static void Add(WebApplicationBuilder builder, Func<(string Address, int Port, ConnectionLimit Limit)> where)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.Configure<SocketTransportOptions>(
            sockets => (sockets.Backlog, sockets.MaxWriteBufferSize) = (Backlog, UnsentBytes));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            var (text, port, limit) = where();
            if (IPAddress.TryParse(text, out var address) && port is >= IPEndPoint.MinPort and <= IPEndPoint.MaxPort)
            {
                kestrel.Listen(new BoundedEndPoint(address, port, limit), listen => listen.UseCertificate(TlsSetting.Section));
            }

            kestrel.Limits.MaxRequestLineSize = HeadBytes;
            kestrel.Limits.MaxRequestHeadersTotalSize = HeadBytes;
            kestrel.Limits.MaxRequestBodySize = UnwantedBytes;
            kestrel.Limits.MinResponseDataRate = BodyLimits.LeastRate;
            kestrel.AddServerHeader = false;
        });
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>, SocketMemory>();
        BoundedTransport.AddTo(builder.Services);

        // Outermost, so that no other middleware holds a request on a connection that is on offer.
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IStartupFilter, HttpSlots>());
    }
}
