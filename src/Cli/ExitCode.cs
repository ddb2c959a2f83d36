using Azure;
using Azure.Identity;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Runtime.Settings;
using Baton.Storage.Wal;

namespace Baton.Cli;

/// <summary>What every command ends with.</summary>
internal static class ExitCode
{
    /// <summary>Done, or looked at everything, and nothing is wrong.</summary>
    public const int Clean = 0;

    /// <summary>Something is damaged.</summary>
    public const int Damaged = 1;

    /// <summary>A cluster is not as it should be, or it refused.</summary>
    public const int Wrong = Damaged;

    /// <summary>Could not look or ask: arguments, account, network.</summary>
    public const int CannotLook = 2;

    private const string RolesAdvice =
        "An identity needs the roles Storage Blob Data Reader and Storage Table Data Reader on the account, which Owner does not include.";

    /// <summary>Runs a command; what keeps it from looking is told in a sentence, not by a stack.</summary>
    public static async Task<int> OfAsync(Func<Task<int>> command)
    {
        try
        {
            return await command();
        }
        catch (CannotLookException failure)
        {
            return await CannotLookAsync(failure.Message, failure.Advice);
        }
        catch (RefusedException refusal)
        {
            await SayAsync($"Refused: {refusal.Message}");
            return Wrong;
        }
        catch (WalFaultedException failure) when (failure.HasFix)
        {
            await SayAsync(failure.Message);
            return CannotLook;
        }
        catch (WalFaultedException failure)
        {
            return await CannotLookAsync(
                $"{failure.Message} {Cause(failure)}",
                failure.InnerException is RequestFailedException { Status: 403 }
                    ? $"Check the account's firewall, and this key or identity. {RolesAdvice}"
                    : "Check the address, the network, and the permissions of this identity or key; then try again.");
        }
        catch (WalDamagedException failure)
        {
            return await CannotLookAsync(
                failure.Message, failure.IsOfRow ? "Run `baton repair`." : "The log has changed while it was read. Run the command again.");
        }
        catch (AuthenticationFailedException failure)
        {
            return await CannotLookAsync(
                $"Authentication failed: {FirstLine(failure.Message)}", $"Sign in (az login). {RolesAdvice}");
        }
        catch (IOException failure)
        {
            return await CannotLookAsync($"The output could not be written: {FirstLine(failure.Message)}.", "The output is incomplete.");
        }
        catch (OperationCanceledException)
        {
            return await CannotLookAsync("Interrupted.", "The output is incomplete.");
        }
    }

    /// <summary>Says why nothing could be looked at, and what to do.</summary>
    public static async Task<int> CannotLookAsync(string problem, string advice)
    {
        await SayAsync($"{problem.Trim()} {advice}");
        return CannotLook;
    }

    /// <summary>Tells the operator something that is no part of the output.</summary>
    public static Task SayAsync(string text) => Machine.Error.WriteLineAsync(KeysInText.Hide(text));

    // The innermost cause names the address that refused; only its first line is meant for people.
    private static string Cause(Exception failure)
    {
        var innermost = failure;
        while (innermost.InnerException is { } inner)
        {
            innermost = inner;
        }

        return ReferenceEquals(innermost, failure) || innermost is RequestFailedException { Status: not 0 } ? string.Empty : $"({FirstLine(innermost.Message)})";
    }

    private static string FirstLine(string text) => text.Split('\n', 2)[0].Trim();
}

/// <summary>A command cannot look at what it was asked to.</summary>
internal class CannotLookException(string problem, string advice) : Exception(problem)
{
    /// <summary>What to do about it.</summary>
    public string Advice { get; } = advice;

    /// <summary>Whether a server rejected a key or a secret.</summary>
    public bool IsSecretRejected { get; init; }
}
