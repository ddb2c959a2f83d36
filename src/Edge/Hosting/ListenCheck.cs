using System.Net;
using System.Net.Sockets;
using Baton.Core.Runtime.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Hosting;

/// <summary>
/// Whether a program can listen where its settings say. Asked before anything of it is started: later the server itself would say so, with
/// a stack and without the setting.
/// </summary>
public static class ListenCheck
{
    /// <summary>Checks <c>ListenAddress</c> and <paramref name="portSetting"/> of <paramref name="section"/>.</summary>
    /// <exception cref="OptionsValidationException">Nothing can listen there.</exception>
    public static void Run(string section, string address, int port, string portSetting = "ListenPort")
    {
        try
        {
            // Bound as the server does it, so that both find the same.
            using var free = SocketTransportOptions.CreateDefaultBoundListenSocket(new IPEndPoint(IPAddress.Parse(address), port));
        }
        catch (SocketException e)
        {
            var (setting, value) = e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied
                ? ($"{section}:{portSetting}", $"{port}")
                : ($"{section}:ListenAddress", address);
            throw new OptionsValidationException(section, typeof(IPEndPoint), [SettingText.Line(setting, value, Fix(e, address))]);
        }
    }

    private static string Fix(SocketException fault, string address) => fault.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse =>
            $"another program is listening on {address}. Stop it, or give another port; 0 picks a free one.",
        SocketError.AccessDenied => "this user may not listen on that port. Give a port of 1024 or above, or grant the permission.",
        SocketError.AddressNotAvailable => "this machine does not have that address. Give one that it has, such as 127.0.0.1 or 0.0.0.0.",
        _ => $"cannot listen on that address ({fault.Message}). Give another address, such as 127.0.0.1 or 0.0.0.0.",
    };
}
