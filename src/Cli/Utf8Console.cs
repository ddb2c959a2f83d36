using System.Text;

namespace Baton.Cli;

/// <summary>Makes a console of Windows show UTF-8 until it is disposed. The shell shares the code page, so it gets its own back.</summary>
internal sealed class Utf8Console : IDisposable
{
    private readonly Encoding? _previous;

    public Utf8Console()
    {
        if (OperatingSystem.IsWindows() && !(Console.IsOutputRedirected && Console.IsErrorRedirected))
        {
            _previous = Console.OutputEncoding;
            Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        }
    }

    /// <summary>Standard input: the bytes of a file or a pipe as they are, and what is typed on Windows as UTF-8.</summary>
    public static Stream OpenInput()
    {
        if (!OperatingSystem.IsWindows() || Console.IsInputRedirected)
        {
            return Console.OpenStandardInput();
        }

        // With UTF-16, .NET reads characters from the console, whatever its code page.
        Console.InputEncoding = Encoding.Unicode;
        return Encoding.CreateTranscodingStream(Console.OpenStandardInput(), Encoding.Unicode, Encoding.UTF8);
    }

    public void Dispose()
    {
        if (_previous is not null)
        {
            Console.OutputEncoding = _previous;
        }
    }
}
