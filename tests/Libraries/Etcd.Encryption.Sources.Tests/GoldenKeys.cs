namespace Etcd.Encryption.Sources.Tests;

/// <summary>The bytes 100 to 131, wrapped as docs/formats/encryption.md says by other programs: Node.js and OpenSSL.</summary>
internal static class GoldenKeys
{
    /// <summary>The key is the bytes 0 to 31.</summary>
    public const string AesName = "aes256:715e200b94314639";

    public const string AesWrapped = "BwcHBwcHBwcHBwcHKsPMrlBSOpKEUk9PsSZ6dMa9mRXGc68mLR+qS+Tk3IGiReRDQ7Qq3kNmmJw2JPGG";

    public const string RsaName = "rsa:3eb9ca56dddd0b8d";

    public const string RsaWrapped = """
        cGIByifwoLwC/4k2EKN4cBFne/udyg2i6SAm0VWyfhoBgOCGUJsU6WT01ULJQTW8sMsGRKwBZN89CU41aeNoPdGX9UeHZwduGxw0T3/rTwA23G8gkN9lClhOeycTSNTa
        WdR4oFJ4/cUTqnPfu2mBLIzaHxK9Opnnd9rdI28QssR+IAMpZmoD5GDyM9XapHeQe4O1GZAQIJhGv3AdWk8eZleDVwLo83dTmZiaqeZE+UkVW5UzhshHqMLVxgt1p4In
        JtFp3TY0cdzOE6/dvAGGrWKLWYEM8x8CzmiOmzePzO9zkSm4GH9pKC6f7V/R5/ddo+BafX0uQsROIVb0uxA9BA==
        """;

    /// <summary>PKCS#8. It protects nothing.</summary>
    public const string RsaKey = """
        MIIEvgIBADANBgkqhkiG9w0BAQEFAASCBKgwggSkAgEAAoIBAQDZuZnaAc3ZDtcMTf1dxv7Okdb+BjHpq5AnGkq1AQ9cVUAmosR/vFW33ukpIi1UPAiP5uOBw/o7FdL4
        zkdcWrYAdz3phsbe5jQ/15xrOfA904xraAU/JqFw0dgKgs0auepSqGNyvpTpEtEij8WtObe/geeLt1NFhwPfvsNwUE5Unwc3LtuW2GtxIxRJqZmKlwVc0pifS+iwIcjM
        Nn1OqUwB22bkZJ0t4FLH1r8/L7jAg4GCCa0baTxQEHuN5LMb8gI5igB0fWFqXJXAxgdTVx2MZy5Z9IrPvKloLx3OpZ1Bl+WqP3excSZK9rVwHdVWMn16UnWkMu4hN2YG
        M/XFodpvAgMBAAECggEAIkQV/6aVtBn5eblIgprP/XNx0lbn7MO7PebjEmumnuctNSdxej0KLJRg6RVflvM/0bi1M6DECsqGLUb3Gi+N7LLXmUpElaNws7TbrFCDtpH1
        y+2kwxScXI+EyzAHgbOi5PwVcril4ldmIg9d6BkTtIiIXYfZC4c9R9h+anhpFji1QeK4LgbtgH7xivZih9LYO1oRE5aYRJVxIuw+unkALR0++VAnfmpna3zgDa3dXg8a
        L+TMKo8kol72n/V8ZKWNHObNjWeRYJzFf3NvyXABKyPq1LR2Dc5ccE+NGzXCf6coH0FU/eCEOnc9TrSth6Z0WCVHytz1knvVnY3q4l7GwQKBgQD9BG0c45BxLf14+bz8
        q4fw7WEwl0MEBzQkGZW6PzLHbDdTLGts38XEMUjCtTkgTr0cHAOaA2NwNgL5O62FublmbNoHXMoC5oskqAnLvNWExfLxYWtF3FrTakWKBLU3z+BIpwbKTcTXWhpN6NlX
        LgaVqbkQzc+AhTHgvyciCzTvjwKBgQDcSqrLER9NIiq12NDRohNW1O6g2kAUW/HDGe1KRw7N9zSZyA/N6dWLnuUhy9hr8+CM0h9sI3cWM3Yy/7hOXa4z4D9cyedwNxrI
        GeUpvMAgsXqqztcE8SeWAZYD33HShn//Z5s48jFGGv5QXVSnJrDj63asKGY2tqsAD1MbHpT3IQKBgQCspUuK7eDOydHurYJ+atE83c12qZBJ/Fxg0bBwQNV2bGon7+Rx
        ixPYdsSuT5hmajPyLU9r1SoSFFjdFhKmb/+JW3c+lNsnNYb2gU8F3ZlYmvXWLWJUbjLvldFThzjcl5T0Hjys6HoLdGkEhoFfUoGduA0W4UjY6ooJUIX0Xe9GEwKBgQCv
        mXF1t6tc3/xtwmwKfwitccTaQb9Mu1IHNJabW/MoKYMrhndaq6gGyN1bSFO3EcsQVbqoh8i40MLKul8fULu5LGs1utga8kIN+d5bm9MG/JKMr55kmRr2D0OWyLnBmGdV
        ny/zf9PZT1EjnJILP+NHe324k+eOe6Ppw01607DpIQKBgFagzLGl28CzQMCDa08vaops+Qm8n+Qfn8/meXd2W2m48q4HVnjTJy87bRbYVBfi5cex0ueX0pdvfIVzeE3z
        z+KIpvI1/yQWm1rfiq6W+1xJ9re9iyUAbBf7B4OBTrDAS34LlaBGBq4kahhwFl1rebSV7USbGL/4jQXUjmgNGkUe
        """;
}
