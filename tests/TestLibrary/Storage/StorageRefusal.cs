namespace Baton.TestLibrary;

/// <summary>
/// A request that is malformed, beyond a limit or not modelled. Ordinary outcomes, such as a missing row or a lost race, are
/// returned and not thrown: there are millions of them.
/// </summary>
internal sealed class StorageRefusal(int status, string code, string message) : Exception(message)
{
    public int Status => status;

    public string Code => code;

    public static StorageRefusal Invalid(string message) => new(400, "InvalidInput", message);

    public static StorageRefusal NotModelled(string what) =>
        new(501, "NotImplemented", $"The model account does not have {what}. Add it, with a case in AccountContractTests.");
}
